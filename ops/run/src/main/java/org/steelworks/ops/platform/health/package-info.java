/** Message counts, delays and failures of a node's actors. */
package org.steelworks.ops.platform.health;
