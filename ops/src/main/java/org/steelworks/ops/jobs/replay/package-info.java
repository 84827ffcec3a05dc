/** Computes a run's steps again from its files, on one device, and compares them with its ledger. */
package org.steelworks.ops.jobs.replay;
