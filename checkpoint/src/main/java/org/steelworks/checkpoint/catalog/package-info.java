/** Lists, publishes and verifies the checkpoints of a run. */
package org.steelworks.checkpoint.catalog;
