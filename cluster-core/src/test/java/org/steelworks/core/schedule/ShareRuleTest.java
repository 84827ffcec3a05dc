package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.reason.ReasonCode.CLUSTER_TOO_SMALL;
import static org.steelworks.core.reason.ReasonCode.GROWS_SOON;
import static org.steelworks.core.reason.ReasonCode.PAUSED_FOR_EARLIER;
import static org.steelworks.core.reason.ReasonCode.PAUSED_FOR_PRIORITY;
import static org.steelworks.core.reason.ReasonCode.QUEUED_AFTER;
import static org.steelworks.core.reason.ReasonCode.ROOM_IS_MADE;
import static org.steelworks.core.reason.ReasonCode.SHARES_WORKERS;
import static org.steelworks.core.reason.ReasonCode.TOKEN_LIMIT;
import static org.steelworks.core.reason.ReasonCode.TOO_FEW_GPUS;
import static org.steelworks.core.reason.ReasonCode.TOO_MANY_RUNS;
import static org.steelworks.core.reason.ReasonCode.WAITS_FOR_JOBS;
import static org.steelworks.core.reason.ReasonCode.WORKERS_BUSY;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;

/**
 * What the policy {@code share} decides besides the number of workers. The notation is that of {@link PolicyTest}. The cluster
 * has six workers, two of them with a GPU, and runs five jobs at once.
 */
class ShareRuleTest {
    private static final JobId A = new JobId("a");
    private static final JobId B = new JobId("b");
    private static final JobId C = new JobId("c");
    private static final JobId D = new JobId("d");

    private static Grants decide(String jobs) {
        return Policy.SHARE.decide(PolicyTest.parse(jobs), SimulatedCluster.capacity(6, 2, 5));
    }

    private static Map<JobId, Reason> reasons(String jobs) {
        return decide(jobs).reasons();
    }

    @ParameterizedTest
    @CsvSource({"SHARE", "QUEUE"})
    void shouldDecideNothingIfEachJobHasItsMaximum(Policy policy) {
        assertThat(policy.decide(PolicyTest.parse("1-2 =2, 1-3 =3, 0-0 =0"), SimulatedCluster.capacity(6, 2, 5)))
                .isEqualTo(Grants.empty());
    }

    @Test
    void shouldMarkTheFirstWaitingJobOfEachPriorityAndKind() {
        assertThat(decide("6-6 =6 p9, 1-1, 1-1").first()).containsExactly(B);
        assertThat(decide("6-6 =6 p9, 1-1, 1-1 p1").first()).containsExactly(C, B);
        assertThat(decide("6-6 =6 p9, 1-1 gpu, 1-1").first()).containsExactly(B, C);
        assertThat(decide("1-6 =6, 1-1").first()).as("room is made for it").containsExactly(B);
    }

    @Test
    void shouldNotMarkAJobThatStartsOrCannotStartOrIsMarkedAlready() {
        assertThat(decide("1-1").first()).isEmpty();
        assertThat(decide("6-6 =6, 1-1, 1-1 first").first()).isEmpty();
        assertThat(decide("6-6 =6, 7-7, 1-1").first()).containsExactly(C);
        assertThat(decide("3-3 =3 @ada q3, 3-3 =3, 1-1 @ada q3, 1-1").first()).containsExactly(D);
    }

    @Test
    void shouldRecordTheOvertakenJobsOfItsOwnPriority() {
        assertThat(decide("4-4 =4 p9, 3-3, 4-4, 1-8, 3-3 p1, 5-5").starts())
                .containsExactly(new Grants.Start(D, 2, DeviceKind.ANY, Set.of(B, C)));
        assertThat(decide("7-7, 1-2 gpu").starts())
                .as("a job that exceeds the cluster is not overtaken")
                .containsExactly(new Grants.Start(B, 2, DeviceKind.ANY_GPU, Set.of()));
    }

    @Test
    void shouldDeferOnlyTheChangesThatAHoldPrevents() {
        assertThat(decide("1-8 =2 HOLDING").deferred()).containsExactly(A);
        assertThat(decide("1-8 =5 HOLDING @ada, 1-8 =1 @bob").deferred()).containsExactly(A);
        assertThat(decide("1-8 =3 HOLDING, 1-8 =3 HOLDING").deferred()).isEmpty();
        assertThat(decide("1-8 =2, 4-4 =4 LEAVING").deferred()).isEmpty();
    }

    @Test
    void shouldSayWhyARunHasFewerWorkersThanItWouldHaveAlone() {
        assertThat(reasons("1-8 =3, 1-2 =2 @bob, 1-1 =1, 0-0 =0"))
                .isEqualTo(Map.of(A, SHARES_WORKERS.of(3, "b (bob), c")));
        assertThat(reasons("1-8 =2 HOLDING")).isEqualTo(Map.of(A, GROWS_SOON.of(2)));
        assertThat(reasons("1-8 =2 HOLDING, 1-1 =1")).isEqualTo(Map.of(A, SHARES_WORKERS.of(2, "b")));
        assertThat(reasons("1-8 =6 HOLDING")).isEmpty();
        assertThat(reasons("1-8 =2 gpu, 1-8 =3 @ada q3")).isEmpty();
    }

    @Test
    void shouldGiveUpTheGrantForLostWorkersOnlyBelowTheMinimumAndWhileOthersWait() {
        assertThat(decide("7-8 =8, 1-1").resized()).isEqualTo(Map.of(A, 6));
        assertThat(decide("6-8 =8, 1-1").resized()).isEmpty();
        assertThat(decide("7-8 =8").resized()).isEmpty();
        assertThat(decide("7-8 =8, 7-7").resized())
                .as("the other job does not fit either")
                .isEmpty();
    }

    @Test
    void shouldNameAtMostThreeJobs() {
        assertThat(reasons("1-8 =3, 1-1 =1, 1-1 =1, 1-1 =1")).isEqualTo(Map.of(A, SHARES_WORKERS.of(3, "b, c, d")));
        assertThat(reasons("1-8 =2, 1-1 =1, 1-1 =1, 1-1 =1, 1-1 =1"))
                .isEqualTo(Map.of(A, SHARES_WORKERS.of(2, "b, c, d, …")));
    }

    @Test
    void shouldSayForWhomAJobIsPausedAndWhoMakesRoom() {
        assertThat(reasons("6-6 =6, 1-1 p7"))
                .isEqualTo(Map.of(A, PAUSED_FOR_PRIORITY.of("b", 7), B, ROOM_IS_MADE.of("a")));
        assertThat(reasons("6-6 first, 1-1 =1 ^a"))
                .isEqualTo(Map.of(A, ROOM_IS_MADE.of("b"), B, PAUSED_FOR_EARLIER.of("a")));
        assertThat(reasons("2-2, 1-1 =1, 1-5 =5, 0-0 =0 LEAVING, 7-7")).containsEntry(A, ROOM_IS_MADE.of("c, d"));
    }

    @Test
    void shouldSayWhichLimitKeepsAJobWaiting() {
        assertThat(reasons("7-7, 3-3 gpu")).isEqualTo(Map.of(A, CLUSTER_TOO_SMALL.of(7, 6), B, TOO_FEW_GPUS.of(3, 2)));
        assertThat(reasons("2-2 @ada q3, 2-2 =2 @ada q3")).isEqualTo(Map.of(A, TOKEN_LIMIT.of("ada", 3)));
        assertThat(reasons("1-1, 0-0 =0, 0-0 =0, 0-0 =0, 0-0 =0, 0-0 =0")).isEqualTo(Map.of(A, TOO_MANY_RUNS.of(5)));
        assertThat(reasons("1-1 exempt, 6-6 p3, 1-1 =1 p3")).containsEntry(A, QUEUED_AFTER.of("b", 3));
    }

    @Test
    void shouldNameOnlyTheJobsWhoseWorkersAWaitingJobCannotGet() {
        assertThat(reasons("4-4 p1 @ada q4, 3-3 =3 p1, 1-1 =1, 0-0 =0 p1"))
                .isEqualTo(Map.of(A, WORKERS_BUSY.of(4, 3, 6).and(WAITS_FOR_JOBS.of("b"))));
        assertThat(reasons("4-4, 4-4")).isEqualTo(Map.of(B, WORKERS_BUSY.of(4, 2, 6)));
    }
}
