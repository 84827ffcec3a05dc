package org.steelworks.core.run.machine;

import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.RunTraits;

/**
 * How a run is audited.
 *
 * @param every see {@link ClusterSpec#auditEvery}
 * @param coversOwnStep whether the devices compute nothing for a step after its audit. Muon's iteration and GRPO's real
 *     gradient come later, so their audits vouch only for the step before
 * @param repeatable whether only a faulty device can make a replayed step differ from the ledger
 */
public record AuditSettings(long every, boolean coversOwnStep, boolean repeatable) {
    public static final AuditSettings OFF = new AuditSettings(ClusterSpec.AUDIT_OFF, true, true);

    public static AuditSettings of(RunSpec.Training spec) {
        RunTraits traits = spec.traits();
        return new AuditSettings(
                spec.cluster().auditEvery(),
                !traits.kind().hasRewards() && !spec.train().optimizer().name().usesDevice(),
                !traits.hasExternalRewards());
    }

    public boolean enabled() {
        return every != ClusterSpec.AUDIT_OFF;
    }
}
