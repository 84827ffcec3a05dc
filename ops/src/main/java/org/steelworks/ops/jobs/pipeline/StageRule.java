package org.steelworks.ops.jobs.pipeline;

import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;

/** What a pipeline does next, as its present stage stands. */
final class StageRule {
    private StageRule() {}

    enum Step {
        /** There is no such job yet. */
        SUBMIT,
        /** It had ended before the pipeline was started again. */
        RESUME,
        /** It waits or runs. */
        WATCH,
        /** The pipeline is to end: its stage ends first. */
        STOP,
        /** The next stage has its turn. */
        NEXT,
        /** The pipeline stops with its stage. */
        STOPPED,
        /** The pipeline fails with its stage. */
        FAILED
    }

    /**
     * Decides.
     *
     * @param stage job of the present stage, or null
     * @param followed whether it was alive since the pipeline was started last: how it ended then is how the pipeline ends
     * @param stopping whether the pipeline was asked to stop
     */
    static Step decide(JobView stage, boolean followed, boolean stopping) {
        if (stage == null) {
            return stopping ? Step.STOPPED : Step.SUBMIT;
        }
        JobState state = stage.state();
        if (state == JobState.SUCCEEDED) {
            return Step.NEXT;
        }
        if (!state.ended()) {
            return stopping && state != JobState.STOPPING ? Step.STOP : Step.WATCH;
        }
        if (stopping) {
            return Step.STOPPED;
        }
        if (!followed) {
            return Step.RESUME;
        }
        return state == JobState.FAILED ? Step.FAILED : Step.STOPPED;
    }
}
