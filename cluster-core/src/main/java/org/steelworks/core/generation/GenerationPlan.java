package org.steelworks.core.generation;

import java.util.BitSet;
import java.util.List;

/**
 * Everything a member needs to join a generation. Every change to a running training run reaches the members through
 * this plan.
 *
 * @param generation the members, leaf ranges and bucket holders
 * @param base the training state that the generation starts from
 * @param decision the outcome of {@code base.step()} for members that lag by one step, or null
 * @param decidedIn the generation that made that decision; a member that prepared the step in another generation must
 *     copy the state instead
 * @param sources for each bucket, the index of a member that has its starting state, or -1 to load it from
 *     {@code base.source()}
 * @param lastStep the step after which the run ends or stops
 * @param snapshotBase whether to checkpoint the starting state
 * @param skipStep the step whose non-finite update is skipped, or -1
 * @param recordedThrough the last step already passed to the ledger and metrics. On a full disk it is still queued
 * @param data the point in the run at which the training data last changed; state invalidated by that change is
 *     discarded. Absent in older journals
 * @param savesSince the oldest generation whose checkpoint parts are still valid; 0 in older journals, which means this
 *     generation
 * @param validation whether to run validation on the starting weights; null in older journals, which means
 *     {@code AS_DUE}
 * @param reason why the generation was formed
 * @param inspectStep the step in which members check their own gradients, or 0 for none. A member that finds a
 *     non-finite value reports a NaN loss
 * @param audit which steps are audited; null in older journals, which means none
 */
public record GenerationPlan(
        Generation generation,
        Base base,
        Decision decision,
        long decidedIn,
        int[] sources,
        long lastStep,
        boolean snapshotBase,
        long skipStep,
        long recordedThrough,
        DataPlace data,
        long savesSince,
        BaseValidation validation,
        String reason,
        long inspectStep,
        AuditPlan audit) {
    /** Whether members run validation on the generation's starting weights. */
    public enum BaseValidation {
        /** Validate if the recipe schedules it and the step is not recorded yet. */
        AS_DUE,
        /** The run is stopping. Report existing results and compute nothing. */
        SKIP,
        /** The step was recorded without its validation, or a sweep needs its result again. Validate now. */
        MAKE_UP
    }

    public GenerationPlan {
        savesSince = savesSince == 0 ? generation.number() : savesSince;
        validation = validation == null ? BaseValidation.AS_DUE : validation;
        data = data == null ? DataPlace.NONE : data;
        audit = audit == null ? AuditPlan.NONE : audit;
    }

    /**
     * Chooses the member to copy each bucket from: the primary if it has the bucket, otherwise the first member that
     * does.
     *
     * @param bucketsByMember for each member, the buckets whose starting state it has
     */
    public static int[] sources(Base base, Generation generation, List<BitSet> bucketsByMember) {
        int[] sources = new int[generation.bucketCount()];
        for (int bucket = 0; bucket < sources.length; bucket++) {
            sources[bucket] = -1;
            if (base.source() != Base.Source.MEMBERS) {
                continue;
            }
            int primary = generation.primary(bucket);
            if (bucketsByMember.get(primary).get(bucket)) {
                sources[bucket] = primary;
                continue;
            }
            for (int member = 0; member < bucketsByMember.size(); member++) {
                if (bucketsByMember.get(member).get(bucket)) {
                    sources[bucket] = member;
                    break;
                }
            }
        }
        return sources;
    }

    /** Counts the steps that the run has skipped once this generation has finished. */
    public long countSkippedSteps() {
        return base.step() - base.appliedSteps() + (base.step() < skipStep && skipStep <= lastStep ? 1 : 0);
    }
}
