/** Writes and reads the records of a run: its ledger, metrics, events, log, audits and checkpoints. */
package org.steelworks.ops.run.files;
