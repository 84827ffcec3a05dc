/** JSON requests to a team's own services, such as trackers and webhooks, and the delays between attempts. */
package org.steelworks.ops.remote.http;
