package org.steelworks.core.device;

/**
 * Consecutive steps in which one device took part. {@link Work} is its stored form.
 *
 * @param generation the last generation of which the device was a member. Work that this cluster's journal does not know
 *     precedes generation 1
 */
record WorkSpan(Participant participant, StepRange steps, TimeRange time, long generation, Standing standing) {
    /** Returns the work of a device that begins to train. */
    static WorkSpan beginning(Participant participant, long firstStep, long nowMs, long generation) {
        return new WorkSpan(
                participant,
                new StepRange.Open(firstStep),
                new TimeRange.Ongoing(nowMs),
                generation,
                new Standing.Unchecked());
    }

    boolean isOngoing() {
        return time instanceof TimeRange.Ongoing;
    }

    boolean is(Trust.State state) {
        return standing.state() == state;
    }

    /** Whether neither an audit nor a finding has judged the work. */
    boolean isUndecided() {
        return standing instanceof Standing.Unchecked;
    }

    boolean isRevoked() {
        return standing instanceof Standing.Revoked;
    }

    /** Whether the device is known to have passed an audit after the work. */
    boolean precedesCleanAudit() {
        return is(Trust.State.AUDITED) || isRevoked();
    }

    /** Whether the device's result differed from another's, in an audit whose time is known. */
    boolean isDisputed() {
        return standing instanceof Standing.Suspect && !(time instanceof TimeRange.Undated);
    }

    /** Whether the device left the run without an audit, so that a later finding may still concern the work. */
    boolean isUnauditedDeparture() {
        return isUndecided()
                && steps.affects(Long.MAX_VALUE)
                && !(steps instanceof StepRange.Open)
                && !(participant instanceof Participant.UnknownWorkers);
    }

    /** Whether the same device did the earlier work, with the same standing, and no step lies between the two. */
    boolean continues(WorkSpan earlier) {
        return participant.equals(earlier.participant)
                && standing.equals(earlier.standing)
                && earlier.steps.to() == steps.from() - 1;
    }

    /** Returns this ended work, beginning with the first step and the time of the work that it continues. */
    WorkSpan joinedTo(WorkSpan earlier) {
        return with(new StepRange.Closed(earlier.steps.from(), steps.to()))
                .with(new TimeRange.Ended(earlier.time.sinceMs(), time.untilMs()));
    }

    /** Ends the work. It keeps neither the steps after {@code step} nor its unconfirmed results. */
    WorkSpan closedAt(long step, long nowMs) {
        return with(steps.closedAt(step)).with(time.endedAt(nowMs));
    }

    WorkSpan with(StepRange next) {
        return new WorkSpan(participant, next, time, generation, standing);
    }

    WorkSpan with(TimeRange next) {
        return new WorkSpan(participant, steps, next, generation, standing);
    }

    WorkSpan with(Standing next) {
        return new WorkSpan(participant, steps, time, generation, next);
    }

    WorkSpan inGeneration(long number) {
        return new WorkSpan(participant, steps, time, number, standing);
    }
}
