/** Copies of run folders and uploads on the other control nodes, for a takeover. */
package org.steelworks.ops.transfer.standby;
