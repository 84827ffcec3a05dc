package org.steelworks.core.generation;

import java.util.BitSet;
import java.util.List;

/**
 * Everything a member needs to enter a generation. All changes to the course of a run are delivered in this plan.
 *
 * @param generation the members, leaf ranges and holders
 * @param base the starting state
 * @param decision the decision of {@code base.step()} for members that lag by one step, or null
 * @param decidedIn the generation that made that decision; a member that prepared the step in another generation must
 *     copy the state instead
 * @param sources for each bucket, the index of a member that has it at the base, or -1 to load it from the base's
 *     source
 * @param lastStep the step after which the run ends or stops
 * @param snapshotBase whether to save the base as a checkpoint
 * @param skipStep the step whose non-finite update is skipped, or -1
 * @param recordedThrough the last step already written to the ledger and metrics
 * @param data the point of the latest data change; state that it outdates is discarded. Absent in older journals
 * @param savesSince the oldest generation whose checkpoint parts are still valid; 0 in older journals, which means this
 *     generation
 * @param validation whether to validate the base; null in older journals, which means {@code AS_DUE}
 * @param reason why the generation was formed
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
        String reason) {
    /** Whether members run validation on the base weights. */
    public enum BaseValidation {
        /** Validate if the recipe schedules it and the step is not recorded yet. */
        AS_DUE,
        /** The run is stopping. Report existing results and compute nothing. */
        SKIP,
        /** The step was recorded without its validation. Validate now. */
        MAKE_UP
    }

    public GenerationPlan {
        savesSince = savesSince == 0 ? generation.number() : savesSince;
        validation = validation == null ? BaseValidation.AS_DUE : validation;
        data = data == null ? DataPlace.NONE : data;
    }

    /**
     * Chooses the member to copy each bucket from: the primary if it has the bucket, otherwise the first member that
     * does.
     *
     * @param held the buckets that each member has at the base
     */
    public static int[] sources(Base base, Generation generation, List<BitSet> held) {
        int[] sources = new int[generation.buckets()];
        for (int b = 0; b < sources.length; b++) {
            sources[b] = -1;
            if (base.source() != Base.Source.MEMBERS) {
                continue;
            }
            int primary = generation.primary(b);
            if (held.get(primary).get(b)) {
                sources[b] = primary;
                continue;
            }
            for (int m = 0; m < held.size(); m++) {
                if (held.get(m).get(b)) {
                    sources[b] = m;
                    break;
                }
            }
        }
        return sources;
    }
}
