/** Local training within a time budget, for the workflows that write their own recipe. */
package org.steelworks.ops.workflow.train;
