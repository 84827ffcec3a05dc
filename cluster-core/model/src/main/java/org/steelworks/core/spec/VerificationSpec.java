package org.steelworks.core.spec;

/**
 * The steps of a run to replay and compare with its ledger.
 *
 * @param run the run's folder
 * @param checkpoints its checkpoint folder, or null for the one in its recipe
 * @param from the first step
 * @param to the last step, or 0 for the newest in the ledger
 */
public record VerificationSpec(String run, String checkpoints, long from, long to) {}
