/**
 * Verification: recomputes a run's steps from its files, compares them with its ledger, and tracks the verdicts. The job that
 * spreads this work over a cluster is in {@code ops.jobs.eval}, whose processes it shares.
 */
package org.steelworks.ops.run.replay;
