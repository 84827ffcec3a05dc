package org.steelworks.ops.jobs.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.jobs.pipeline.StageRule.Action;

class StageRuleTest {
    private static JobView stage(JobState state) {
        return new JobView(
                new JobId("sft-1"),
                "",
                "sft",
                state,
                Reason.plain(""),
                0,
                1,
                9,
                null,
                null,
                0,
                1,
                "/run",
                0,
                0,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    @ParameterizedTest
    @CsvSource({
        "QUEUED,    true,  false, WATCH",
        "QUEUED,    true,  true,  STOP",
        "RUNNING,   false, false, WATCH",
        "RUNNING,   true,  true,  STOP",
        "STOPPING,  true,  true,  WATCH",
        "STOPPED,   true,  true,  STOPPED",
        "STOPPED,   true,  false, STOPPED",
        "STOPPED,   false, false, RESUME",
        "FAILED,    true,  false, FAILED",
        "FAILED,    false, false, RESUME",
        "FAILED,    false, true,  STOPPED",
        "SUCCEEDED, false, false, NEXT",
        "SUCCEEDED, true,  true,  NEXT"
    })
    void shouldChooseTheActionFromTheStageState(
            JobState state, boolean seenActive, boolean stopping, Action expectedAction) {
        assertThat(StageRule.decide(stage(state), seenActive, stopping)).isEqualTo(expectedAction);
    }

    @Test
    void shouldNotTakeTheFinishedJobOfAnEarlierPipelineAsItsStage() {
        assertThat(StageRule.isStageJob(stage(JobState.SUCCEEDED), false)).isFalse();
        assertThat(StageRule.isStageJob(stage(JobState.RUNNING), false)).isTrue();
        assertThat(StageRule.isStageJob(stage(JobState.SUCCEEDED), true)).isTrue();
    }

    @Test
    void aMissingStageIsSubmittedUnlessThePipelineStops() {
        assertThat(StageRule.decide(null, false, false)).isEqualTo(Action.SUBMIT);
        assertThat(StageRule.decide(null, false, true)).isEqualTo(Action.STOPPED);
    }
}
