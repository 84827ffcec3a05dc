package org.steelworks.ops.run.trust;

import java.util.Optional;
import org.steelworks.core.device.Trust;

/**
 * The commands that check or recompute a job's revoked steps. The job's page and the command line show the same ones.
 *
 * @param check compares the steps with the ledger, and changes nothing
 * @param recompute empty if the steps belong to the run's start, so that only their own job can recompute them
 */
public record RevocationAdvice(String check, Optional<String> recompute) {
    /**
     * @param trust must be {@linkplain Trust#isRevoked revoked}
     * @param succeeded only a job that has succeeded recomputes such steps when it is resumed
     * @param step the job's step. A job that lost steps may have revoked ones beyond its ledger
     */
    public static RevocationAdvice of(String id, Trust trust, boolean succeeded, long step) {
        String verify = "steel ledger verify " + id;
        return trust.revokedSteps()
                .map(steps -> new RevocationAdvice(
                        verify + " --from " + steps.from() + (steps.to() <= step ? " --to " + steps.to() : ""),
                        Optional.of(
                                succeeded ? "steel resume " + id : "steel fork " + id + " --at " + (steps.from() - 1))))
                .orElseGet(() -> new RevocationAdvice(verify, Optional.empty()));
    }
}
