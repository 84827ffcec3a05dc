package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.Liveness.WorkerFailure;

/** The limits come from docs/internals/liveness.md. */
class LivenessTest {
    private static final long MS = 1_000_000;
    private static final long TICK_NS = 100 * MS;
    private static final long GB = 1_000_000_000;
    private static final Member A = new Member(new WorkerId("a", 0), 1);
    private static final Member B = new Member(new WorkerId("b", 0), 1);
    private static final List<Member> BOTH = List.of(A, B);

    private Liveness liveness = withBothWorkers(0);
    private long nowNs;
    private boolean local;
    private List<WorkerFailure> failures = List.of();

    private static Liveness withBothWorkers(long stateBytes) {
        Liveness liveness = new Liveness(stateBytes);
        BOTH.forEach(member -> liveness.add(member, false));
        return liveness;
    }

    /** Repeats {@code messages} on every tick. Returns the milliseconds until a worker fails, or -1 if none does. */
    private long msUntilFailure(long maxMs, Runnable messages) {
        long startNs = nowNs;
        messages.run();
        while (nowNs - startNs < maxMs * MS) {
            nowNs += TICK_NS;
            liveness.elapsed(TICK_NS);
            messages.run();
            failures = liveness.failedWorkers(BOTH, local, nowNs);
            if (!failures.isEmpty()) {
                return (nowNs - startNs) / MS;
            }
        }
        return -1;
    }

    private void heartbeatOfB(Activity activity, long done, long cpuNs) {
        BOTH.forEach(liveness::markAlive);
        liveness.onHeartbeat(B, new Progress(activity, done, cpuNs, 0), nowNs);
    }

    private long msUntilBlockedWorkerFails(long done) {
        return msUntilFailure(100_000, () -> heartbeatOfB(Activity.COMPUTING, done, 0));
    }

    @Test
    void shouldDeclareAWorkerDeadAfterThreeAndAHalfSecondsWhileAnotherIsHeard() {
        assertThat(msUntilFailure(3400, () -> liveness.markAlive(A))).isEqualTo(-1);
        liveness.markAlive(B);

        assertThat(msUntilFailure(20_000, () -> liveness.markAlive(A))).isEqualTo(3500);
        assertThat(failures).containsExactly(new WorkerFailure(B, 3400 * MS, ReasonCode.NO_HEARTBEAT.of(4)));
    }

    @ParameterizedTest
    @CsvSource({"true, 0, 5000", "false, 0, 10000", "true, 2, 7000", "false, 2, 12000"})
    void shouldWaitLongerIfAllWorkersAreSilent(boolean allLocal, long stateGb, long expectedMs) {
        liveness = withBothWorkers(stateGb * GB);
        local = allLocal;

        assertThat(msUntilFailure(20_000, () -> {})).isEqualTo(expectedMs);
        Reason reason = ReasonCode.NO_HEARTBEAT.of(expectedMs / 1000);
        assertThat(failures).containsExactly(new WorkerFailure(A, 0, reason), new WorkerFailure(B, 0, reason));
    }

    @Test
    void shouldNotCountTheTimeInWhichAllWereSilentAgainstTheLastToReturn() {
        msUntilFailure(4000, () -> {});

        // Both workers count as responsive during the first second.
        assertThat(msUntilFailure(20_000, () -> liveness.markAlive(A))).isEqualTo(2500);
        assertThat(failures).containsExactly(new WorkerFailure(B, 0, ReasonCode.NO_HEARTBEAT.of(7)));
    }

    @Test
    void shouldAllowASecondPerGigabyteUntilAGenerationsFirstStepIsDecided() {
        liveness = withBothWorkers(20 * GB);
        long laterNs = 3500 * MS + (4L << 30);

        liveness.onGeneration(List.of(B));
        assertThat(liveness.heartbeatTimeoutNs(A)).isEqualTo(laterNs);
        assertThat(liveness.heartbeatTimeoutNs(B)).isEqualTo(23_500 * MS);
        assertThat(msUntilFailure(60_000, () -> liveness.markAlive(A))).isEqualTo(23_500);

        liveness.stepDecided(BOTH);
        assertThat(msUntilFailure(60_000, () -> liveness.markAlive(A))).isEqualTo(7800);
    }

    @Test
    void shouldAssumeThatAMemberOfAnEarlierCoordinatorIsStillAllocating() {
        liveness = new Liveness(20 * GB);
        liveness.add(A, true);

        assertThat(liveness.heartbeatTimeoutNs(A)).isEqualTo(23_500 * MS);
    }

    @Test
    void shouldCallAWorkerResponsiveForOneSecondAndSilentAfterItsTimeout() {
        liveness.elapsed(1000 * MS - 1);
        assertThat(liveness.allResponsive(BOTH)).isTrue();
        liveness.markAlive(A);
        liveness.elapsed(1);
        assertThat(liveness.allResponsive(BOTH)).isFalse();
        assertThat(liveness.allResponsive(List.of(A))).isTrue();

        liveness.elapsed(2500 * MS);

        assertThat(liveness.isSilent(A)).isFalse();
        assertThat(liveness.isSilent(B)).isTrue();
    }

    @Test
    void shouldReturnThePreviousHeartbeatAndKeepTheLatestActivity() {
        Progress first = new Progress(Activity.LOADING, 1, 2, 3);

        assertThat(liveness.onHeartbeat(A, first, 0)).isEqualTo(Progress.NONE);
        assertThat(liveness.onHeartbeat(A, first.withActivity(Activity.SAVING), 1))
                .isEqualTo(first);
        assertThat(liveness.activity(A)).isEqualTo(Activity.SAVING);
    }

    @Test
    void shouldIgnoreARemovedWorker() {
        Progress progress = new Progress(Activity.COMPUTING, 1, 2, 3);
        liveness.remove(B);

        liveness.onGeneration(BOTH);
        liveness.stepDecided(BOTH);

        assertThat(liveness.onHeartbeat(B, progress, 0)).isEqualTo(progress);
        assertThat(liveness.activity(B)).isEqualTo(Activity.IDLE);
        assertThat(liveness.allResponsive(BOTH)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "true, COMPUTING, false, 4000",
        "true, UPDATING, false, 4000",
        "true, COMPUTING, true, 300000",
        "false, COMPUTING, false, 60000",
        "true, LOADING, false, 60000",
        "false, LOADING, true, 300000"
    })
    void shouldDeclareAWorkerHungWhenItsCounterStandsStill(
            boolean completedStep, Activity activity, boolean usesCpu, long expectedMs) {
        if (completedStep) {
            liveness.stepDecided(BOTH);
        }

        assertThat(msUntilFailure(400_000, () -> heartbeatOfB(activity, 7, usesCpu ? nowNs : 0)))
                .isEqualTo(expectedMs);
        assertThat(failures)
                .containsExactly(
                        new WorkerFailure(B, 0, ReasonCode.NO_PROGRESS.of(expectedMs / 1000, activity.reason())));
    }

    @ParameterizedTest
    @EnumSource(names = {"IDLE", "WAITING_FOR_DATA", "SAVING"})
    void shouldNotCountTimeWithoutADeviceOperationAsAHang(Activity activity) {
        liveness.stepDecided(BOTH);
        msUntilFailure(900, () -> heartbeatOfB(Activity.COMPUTING, 7, 0));
        nowNs += TICK_NS;
        assertThat(msUntilFailure(400_000, () -> heartbeatOfB(activity, 7, 0))).isEqualTo(-1);
        nowNs += TICK_NS;

        assertThat(msUntilBlockedWorkerFails(7)).isEqualTo(4000);
    }

    @Test
    void shouldMeasureABlockedThreadFromItsLastUseOfTheCpu() {
        liveness.stepDecided(BOTH);
        msUntilFailure(3000, () -> heartbeatOfB(Activity.COMPUTING, 7, 1));

        assertThat(msUntilBlockedWorkerFails(7)).isEqualTo(4000);
        assertThat(failures)
                .containsExactly(new WorkerFailure(B, 0, ReasonCode.NO_PROGRESS.of(7, Activity.COMPUTING.reason())));
    }

    @Test
    void shouldAllowFourTimesTheLongestKernelCall() {
        liveness.stepDecided(BOTH);
        msUntilFailure(3000, () -> heartbeatOfB(Activity.COMPUTING, 7, 0));

        assertThat(msUntilBlockedWorkerFails(8)).isEqualTo(12_000);
        assertThat(failures)
                .containsExactly(
                        new WorkerFailure(B, 3000 * MS, ReasonCode.NO_PROGRESS.of(12, Activity.COMPUTING.reason())));
    }

    @Test
    void shouldDoubleTheLimitAfterAHangUntilAStepIsDecided() {
        assertThat(msUntilBlockedWorkerFails(7)).isEqualTo(60_000);
        liveness.add(B, false);
        assertThat(msUntilFailure(400_000, () -> heartbeatOfB(Activity.COMPUTING, 7, 0)))
                .isEqualTo(120_000);
        liveness.add(B, false);

        liveness.stepDecided(BOTH);

        assertThat(msUntilBlockedWorkerFails(7)).isEqualTo(4000);
    }

    @Test
    void shouldNotDoubleTheHangLimitAfterADeath() {
        msUntilFailure(20_000, () -> liveness.markAlive(A));

        assertThat(msUntilBlockedWorkerFails(7)).isEqualTo(60_000);
    }

    @Test
    void shouldCountAtMostOneSecondOfAPauseBetweenHeartbeats() {
        liveness.stepDecided(BOTH);
        heartbeatOfB(Activity.COMPUTING, 7, 0);
        nowNs += 600_000 * MS;

        assertThat(msUntilBlockedWorkerFails(7)).isEqualTo(3000);
    }
}
