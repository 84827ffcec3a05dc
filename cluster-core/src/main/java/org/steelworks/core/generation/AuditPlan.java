package org.steelworks.core.generation;

import org.steelworks.core.spec.ClusterSpec;

/**
 * Which steps a generation audits. In an audited step, other members compute each leaf range again.
 *
 * @param firstStep the first audited step
 * @param every the steps between periodic audits, or {@link ClusterSpec#AUDIT_AUTO}
 */
public record AuditPlan(Mode mode, long firstStep, long every) {
    public static final AuditPlan NONE = new AuditPlan(Mode.NONE, 0, 0);

    /** The shortest automatic interval. It keeps an audit that costs two steps within 1 % of the time. */
    public static final long MIN_AUTO_STEPS = 200;

    /** Training takes this many times as long as automatic audits. The margin over 100 allows for varying times. */
    private static final long TRAINING_PER_AUDIT = 125;

    /** Keeps very short steps from filling the event log. */
    private static final long MIN_AUTO_NS = 10_000_000_000L;

    public enum Mode {
        NONE,
        /** Members audit at intervals and in the last step. They decide an audited step only if all agree. */
        PERIODIC,
        /** Members audit the first step, report the result and decide nothing. */
        CHECK,
        /** Like {@link #CHECK}, but three members compute each range, so that two can outvote one. */
        VOTE;

        public boolean pausesTraining() {
            return this == CHECK || this == VOTE;
        }

        /** How many members compute a range besides its owner. */
        public int checkers() {
            return this == VOTE ? 2 : 1;
        }
    }

    /** Returns the first periodic audit after {@code step}. {@code autoSteps} applies if {@code every} is automatic. */
    public static long stepAfter(long step, long every, long autoSteps) {
        return every == ClusterSpec.AUDIT_AUTO
                ? step + Math.max(MIN_AUTO_STEPS, autoSteps)
                : (step / every + 1) * every;
    }

    /** Returns the automatic interval for these durations of a step. {@code usualNs} is 0 if it is unknown. */
    public static long autoSteps(long auditedNs, long usualNs) {
        return usualNs <= 0 ? 0 : Math.max(MIN_AUTO_NS, TRAINING_PER_AUDIT * (auditedNs - usualNs)) / usualNs;
    }
}
