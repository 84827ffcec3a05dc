package org.steelworks.core.spec;

/**
 * Which steps of a run are computed again and compared with its ledger.
 *
 * @param run the run's folder
 * @param checkpoints folder of its checkpoints, or null for the one that its recipe names
 * @param from first step
 * @param to last step; 0 for the newest in the ledger
 */
public record VerificationSpec(String run, String checkpoints, long from, long to) {}
