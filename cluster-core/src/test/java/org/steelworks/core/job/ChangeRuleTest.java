package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.schedule.Policy;

class ChangeRuleTest {
    private static final String ID = "pretrain-0001";
    private static final JobId JOB = new JobId(ID);

    /** Returns a table with one job in the given state. */
    private static JobTable tableWith(JobState state) {
        JobTable table = new JobTable();
        table.apply(new JobEvent.Submitted(
                1, 5, ID, null, "d", "x", "pretrain", "", "/d", 0, 100, 1, 4, null, null, null, false, true));
        if (state != JobState.QUEUED) {
            table.apply(new JobEvent.Launched(1, 6, ID, 1, 2));
        }
        JobEvent last =
                switch (state) {
                    case QUEUED, STARTING -> null;
                    case RUNNING -> new JobEvent.Running(1, 7, ID, 1, 1, 0);
                    case STOPPING -> new JobEvent.StopAsked(1, 7, ID);
                    case STOPPED -> new JobEvent.Stopped(1, 7, ID, 9);
                    case FAILED -> JobEvent.Failed.of(1, 7, ID, 9, Reason.plain("why"));
                    case SUCCEEDED -> new JobEvent.Succeeded(1, 7, ID, 100, Reason.NONE);
                };
        if (last != null) {
            table.apply(last);
        }
        assertThat(table.find(JOB).state()).isEqualTo(state);
        return table;
    }

    private static String name(ChangeRule.Outcome outcome) {
        if (outcome instanceof ChangeRule.Refuse refused) {
            return refused.answer().cause().name();
        }
        return outcome instanceof ChangeRule.Change change
                ? change.event().getClass().getSimpleName()
                        + (change.commandAfterCommit() == null ? "" : " and " + change.commandAfterCommit())
                : "same";
    }

    static Stream<Arguments> changes() {
        Function<JobTable, ChangeRule.Outcome> stop =
                table -> ChangeRule.stop(table, new JobScheduler.Stop(JOB, null), 8);
        Function<JobTable, ChangeRule.Outcome> resume =
                table -> ChangeRule.resume(table, new JobScheduler.Resume(JOB, null), 8);
        Function<JobTable, ChangeRule.Outcome> delete =
                table -> ChangeRule.delete(table, new JobScheduler.Delete(JOB, false, null), 8);
        return Stream.of(
                Arguments.of("stop", stop, JobState.QUEUED, "Stopped"),
                Arguments.of("stop", stop, JobState.STARTING, "StopAsked and Stop[]"),
                Arguments.of("stop", stop, JobState.RUNNING, "StopAsked and Stop[]"),
                Arguments.of("stop", stop, JobState.STOPPING, "same"),
                Arguments.of("stop", stop, JobState.STOPPED, "WRONG_STATE"),
                Arguments.of("stop", stop, JobState.FAILED, "WRONG_STATE"),
                Arguments.of("stop", stop, JobState.SUCCEEDED, "WRONG_STATE"),
                Arguments.of("resume", resume, JobState.QUEUED, "WRONG_STATE"),
                Arguments.of("resume", resume, JobState.RUNNING, "WRONG_STATE"),
                Arguments.of("resume", resume, JobState.STOPPING, "WRONG_STATE"),
                Arguments.of("resume", resume, JobState.STOPPED, "Resumed"),
                Arguments.of("resume", resume, JobState.FAILED, "Resumed"),
                Arguments.of("resume", resume, JobState.SUCCEEDED, "WRONG_STATE"),
                Arguments.of("delete", delete, JobState.QUEUED, "WRONG_STATE"),
                Arguments.of("delete", delete, JobState.RUNNING, "WRONG_STATE"),
                Arguments.of("delete", delete, JobState.STOPPED, "Deleted"),
                Arguments.of("delete", delete, JobState.FAILED, "Deleted"),
                Arguments.of("delete", delete, JobState.SUCCEEDED, "Deleted"));
    }

    @ParameterizedTest(name = "{0} {2}: {3}")
    @MethodSource("changes")
    void shouldChangeAJobInTheStatesThatAllowIt(
            String description, Function<JobTable, ChangeRule.Outcome> change, JobState state, String expected) {
        assertThat(name(change.apply(tableWith(state)))).as(description).isEqualTo(expected);
        assertThat(name(change.apply(new JobTable()))).isEqualTo("NOT_FOUND");
    }

    @Test
    void shouldNotResumeInAFolderThatAnotherJobUses() {
        JobTable table = tableWith(JobState.STOPPED);
        table.apply(new JobEvent.Submitted(
                1,
                9,
                "pretrain-0002",
                null,
                "d",
                "x",
                "pretrain",
                "",
                "/d",
                0,
                100,
                1,
                4,
                null,
                null,
                null,
                false,
                true));

        assertThat(name(ChangeRule.resume(table, new JobScheduler.Resume(JOB, null), 10)))
                .isEqualTo("FOLDER_IN_USE");
    }

    @Test
    void shouldScaleOnlyTrainingJobsAndRequireAtLeastOneWorker() {
        assertThat(name(ChangeRule.scale(
                        tableWith(JobState.RUNNING), new JobScheduler.Scale(JOB, 3, null, null), Policy.QUEUE, 8)))
                .isEqualTo("Scaled");
        assertThat(name(ChangeRule.scale(
                        tableWith(JobState.RUNNING), new JobScheduler.Scale(JOB, 0, null, null), Policy.QUEUE, 8)))
                .isEqualTo("INVALID_ARGUMENT");
        JobTable prepareTable = new JobTable();
        prepareTable.apply(new JobEvent.Submitted(
                1, 5, ID, null, "d", "x", "prepare", "", "/d", 0, 0, 0, 0, null, null, null, false, true));
        assertThat(name(ChangeRule.scale(prepareTable, new JobScheduler.Scale(JOB, 3, null, null), Policy.QUEUE, 8)))
                .isEqualTo("INVALID_ARGUMENT");
    }
}
