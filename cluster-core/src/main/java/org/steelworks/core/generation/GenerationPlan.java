package org.steelworks.core.generation;

import java.util.BitSet;
import java.util.List;

/**
 * Everything a member must know to enter a generation. Whatever changes a run's future travels only in here.
 *
 * @param generation members, ranges, holders
 * @param base the state it starts from
 * @param decision the decision of {@code base.step()} for members one step behind, or null
 * @param decidedIn number of the generation that made that decision; who prepared it in another one copies instead
 * @param sources per bucket a member (index) that has it at the base, or -1 where it comes from the base's source
 * @param lastStep the step after which the run ends or stops
 * @param snapshotBase whether the base itself is to be saved as a checkpoint
 * @param skipStep the step whose update is skipped because it is not finite, or -1
 * @param recordedThrough last step that ledger and metrics already have
 * @param data where the newest changes of the data come in: state that they outdate is given up; absent in the journal of a run
 *     that began before there were any
 * @param savesSince the oldest generation whose checkpoint parts still count; 0 in older journals, which means this generation
 * @param validation what happens to the validation of the base; null in older journals, which means {@code AS_DUE}
 * @param reason why the generation was formed, one sentence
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
    /** What members do about the validation of the weights that they start from. */
    public enum BaseValidation {
        /** They validate if the recipe asks for it and the step is not recorded yet. */
        AS_DUE,
        /** The run is stopping. They report what they know and compute nothing. */
        SKIP,
        /** The step was recorded without its validation. They validate now. */
        MAKE_UP
    }

    public GenerationPlan {
        savesSince = savesSince == 0 ? generation.number() : savesSince;
        validation = validation == null ? BaseValidation.AS_DUE : validation;
        data = data == null ? DataPlace.NONE : data;
    }

    /**
     * Where members copy each bucket from: its primary, or else the first that has it.
     *
     * @param has per member the buckets it has at the base
     */
    public static int[] sources(Base base, Generation generation, List<BitSet> has) {
        int[] sources = new int[generation.buckets()];
        for (int b = 0; b < sources.length; b++) {
            sources[b] = -1;
            if (base.source() != Base.Source.MEMBERS) {
                continue;
            }
            int primary = generation.primary(b);
            if (has.get(primary).get(b)) {
                sources[b] = primary;
                continue;
            }
            for (int m = 0; m < has.size(); m++) {
                if (has.get(m).get(b)) {
                    sources[b] = m;
                    break;
                }
            }
        }
        return sources;
    }
}
