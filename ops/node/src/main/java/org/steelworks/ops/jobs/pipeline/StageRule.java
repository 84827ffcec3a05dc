package org.steelworks.ops.jobs.pipeline;

import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;

/** Decides a pipeline's next action from the state of its current stage. */
final class StageRule {
    private StageRule() {}

    enum Action {
        /** The stage has no job yet. */
        SUBMIT,
        /** The stage's job ended before the pipeline was restarted. */
        RESUME,
        /** The stage's job is queued or active. */
        WATCH,
        /** The pipeline is stopping, so its stage must be stopped first. */
        STOP,
        /** Advance to the next stage. */
        NEXT,
        /** The pipeline stops with its stage. */
        STOPPED,
        /** The pipeline fails with its stage. */
        FAILED
    }

    /**
     * Whether a job in a stage's folder is this pipeline's stage. A job that ended before the pipeline was submitted
     * may have had another recipe or model, and its files may be gone. A new job then finds out what is done.
     */
    static boolean isStageJob(JobView job, boolean submittedAfterPipeline) {
        return submittedAfterPipeline || !job.state().ended();
    }

    /**
     * @param stage the current stage's job, or null
     * @param seenActive whether that job has been active since the pipeline last started; if so, the pipeline stops or
     *     fails with it
     * @param stopping whether the pipeline was asked to stop
     */
    static Action decide(JobView stage, boolean seenActive, boolean stopping) {
        if (stage == null) {
            return stopping ? Action.STOPPED : Action.SUBMIT;
        }
        JobState state = stage.state();
        if (state == JobState.SUCCEEDED) {
            return Action.NEXT;
        }
        if (!state.ended()) {
            return stopping && state != JobState.STOPPING ? Action.STOP : Action.WATCH;
        }
        if (stopping) {
            return Action.STOPPED;
        }
        if (!seenActive) {
            return Action.RESUME;
        }
        return state == JobState.FAILED ? Action.FAILED : Action.STOPPED;
    }
}
