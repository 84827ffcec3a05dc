/** Files of a run for workers on machines that share no folder with its coordinator. */
package org.steelworks.ops.transfer.copy;
