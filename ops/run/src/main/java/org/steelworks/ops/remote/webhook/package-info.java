/** Delivers notifications to webhooks in the background, as plain JSON or as Slack or Feishu messages. */
package org.steelworks.ops.remote.webhook;
