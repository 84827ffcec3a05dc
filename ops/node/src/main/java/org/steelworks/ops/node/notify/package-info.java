/** Turns a node's alerts and ended jobs into notifications for webhooks. */
package org.steelworks.ops.node.notify;
