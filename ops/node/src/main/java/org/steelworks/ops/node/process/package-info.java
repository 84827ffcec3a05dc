/** Worker processes: starting, supervising and restarting them. */
package org.steelworks.ops.node.process;
