package org.steelworks.core.device;

/** The consecutive steps in which a device took part. */
sealed interface StepRange {
    long from();

    /** The last step. It is below {@link #from} if the device finished no step. */
    long to();

    /** The last step whose weights or ledger entry depend on the device. */
    default long lastAffected() {
        return to();
    }

    /** The last step is not known yet, so every later step counts. */
    record Open(long from) implements StepRange {
        @Override
        public long to() {
            return Long.MAX_VALUE;
        }
    }

    record Closed(long from, long to) implements StepRange {}

    /**
     * The run has returned to an earlier step, but its ledger has the device's results through {@code recordedTo}. Other
     * devices are computing those steps again, and have not confirmed them yet.
     */
    record Unconfirmed(long from, long to, long recordedTo) implements StepRange {
        @Override
        public long lastAffected() {
            return Math.max(to, recordedTo);
        }
    }

    /** Whether the device took part in this step or an earlier one. */
    default boolean affects(long step) {
        return from() <= Math.min(step, lastAffected());
    }

    /** Drops the steps after {@code step}, and all unconfirmed results. */
    default Closed closedAt(long step) {
        return new Closed(from(), Math.min(to(), step));
    }

    /** Adds the steps through {@code step}. Unconfirmed results stay unconfirmed. */
    default StepRange extendedTo(long step) {
        return this instanceof Unconfirmed unconfirmed
                ? new Unconfirmed(from(), step, unconfirmed.recordedTo())
                : new Closed(from(), step);
    }

    /** Returns these steps after the run has returned to {@code baseStep}, while its ledger ends with {@code ledgerStep}. */
    default StepRange replayedAfter(long baseStep, long ledgerStep) {
        Closed kept = closedAt(baseStep);
        long recordedTo = Math.min(ledgerStep, lastAffected());
        boolean awaitsReplay = recordedTo > baseStep || this instanceof Unconfirmed;
        return awaitsReplay && recordedTo >= from() ? new Unconfirmed(from(), kept.to(), recordedTo) : kept;
    }

    /** Whether a replay through {@code step} confirms the last unconfirmed result. */
    default boolean isConfirmedBy(long step) {
        return this instanceof Unconfirmed unconfirmed && unconfirmed.recordedTo() <= step;
    }
}
