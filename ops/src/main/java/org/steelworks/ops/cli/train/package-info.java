/** Commands that train on this machine, and those that inspect checkpoints and ledgers. */
package org.steelworks.ops.cli.train;
