package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;

/** The limits come from docs/internals/liveness.md. */
class StallDetectorTest {
    private static final long MS = 1_000_000;
    private static final long TICK_NS = 250 * MS;
    private static final long NEVER = -1;
    private static final Progress RECEIVED = Progress.NONE.plusReceived(1);

    private final StallDetector detector = new StallDetector();
    private List<Activity> activities = List.of(Activity.IDLE, Activity.IDLE);
    private boolean hasOnlyCopy;

    private void beginGeneration(String... nodes) {
        detector.onGeneration(Stream.of(nodes)
                .map(node -> new Member(new WorkerId(node, 0), 1))
                .toList());
    }

    private void train(long steps, String... nodes) {
        beginGeneration(nodes);
        detector.onFormed();
        if (steps > 0) {
            detector.onStepsDecided(steps);
        }
    }

    /** Reports the change from {@link Progress#NONE} to {@code heartbeat} on every tick, for at most ten minutes. */
    private long msUntil(BooleanSupplier stalled, Progress heartbeat) {
        for (long ns = TICK_NS; ns <= 600_000 * MS; ns += TICK_NS) {
            detector.advance(TICK_NS);
            detector.onHeartbeat(Progress.NONE, heartbeat, () -> hasOnlyCopy);
            if (stalled.getAsBoolean()) {
                return ns / MS;
            }
        }
        return NEVER;
    }

    private long msUntilStepStalls(Progress heartbeat) {
        return msUntil(() -> detector.checkStepStalled(activities), heartbeat);
    }

    private long msUntilFormingStalls(Progress heartbeat) {
        return msUntil(detector::isFormingStalled, heartbeat);
    }

    @ParameterizedTest
    @CsvSource({"0, 40000", "1, 20000", "4, 20000", "5, 3500"})
    void shouldAllowLongerExchangesInTheFirstFiveSteps(long steps, long expectedMs) {
        train(steps, "a", "b");

        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(expectedMs);
        assertThat(detector.idleNs()).isEqualTo(expectedMs * MS);
    }

    @Test
    void shouldAllowTwiceAsLongInAGenerationsFirstStep() {
        train(2, "a", "b");
        detector.onStepsDecided(3);
        beginGeneration("a", "b");
        detector.advance(5000 * MS);
        detector.onFormed();

        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(7000);
    }

    @Test
    void shouldAllowFourTimesAsLongWhileAMemberWaitsForData() {
        train(5, "a", "b");
        activities = List.of(Activity.IDLE, Activity.WAITING_FOR_DATA);

        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(14_000);
    }

    @Test
    void shouldNeverStallWhileAMemberWorks() {
        train(5, "a", "b");

        assertThat(msUntilStepStalls(Progress.NONE.withActivity(Activity.SAVING)))
                .isEqualTo(NEVER);
        assertThat(msUntilStepStalls(new Progress(Activity.IDLE, 1, 0, 0))).isEqualTo(NEVER);
    }

    @Test
    void shouldDoubleTheLimitAfterAStallUntilAStepIsDecided() {
        train(5, "a", "b");
        msUntilStepStalls(Progress.NONE);
        detector.resetIdleTimers();
        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(7000);
        detector.resetIdleTimers();

        detector.onStepsDecided(1);

        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(3500);
    }

    @Test
    void shouldAllowFourTimesTheLongestExchangeIncludingTheTimeInWhichBytesArrived() {
        train(1, "a", "b");
        detector.advance(2000 * MS);
        detector.onHeartbeat(Progress.NONE, RECEIVED, () -> false);
        detector.advance(1000 * MS);

        detector.onStepsDecided(4);

        // The decided step lets the measured 3 s decay by 2 %, and the check follows at the next tick.
        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(12_000);
    }

    @Test
    void shouldNotMeasureAPauseDuringFormationAsAnExchange() {
        beginGeneration("a", "b");
        detector.advance(9000 * MS);
        detector.onHeartbeat(Progress.NONE, Progress.NONE.withActivity(Activity.LOADING), () -> false);
        detector.onFormed();
        detector.onStepsDecided(5);

        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(3500);
    }

    @ParameterizedTest
    @CsvSource({"4, -1", "5, 3500"})
    void shouldCountArrivingBytesAsWorkUntilFiveStepsWereMeasuredWithANewMachine(long steps, long expectedMs) {
        train(9, "a", "b");
        train(1, "a", "c");
        detector.onStepsDecided(steps - 1);

        assertThat(msUntilStepStalls(RECEIVED)).isEqualTo(expectedMs);
    }

    @Test
    void shouldKeepTheMeasurementWhenAMachineLeavesButNotWhenItReturns() {
        train(5, "a", "b", "c");
        train(1, "a", "b");
        detector.advance(1000 * MS);
        detector.onHeartbeat(Progress.NONE, RECEIVED, () -> false);
        assertThat(detector.idleNs()).isEqualTo(1000 * MS);

        train(1, "a", "b", "c");

        assertThat(msUntilStepStalls(RECEIVED)).isEqualTo(NEVER);
    }

    @Test
    void shouldTreatASlowLinkAsBrokenOnlyOnce() {
        train(5, "a", "b");
        assertThat(msUntilStepStalls(RECEIVED)).isEqualTo(3500);
        train(1, "a", "b");
        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(3500);

        train(1, "a", "b");

        assertThat(msUntilStepStalls(RECEIVED)).isEqualTo(NEVER);
    }

    @ParameterizedTest
    @CsvSource({"1750, 3500", "2000, -1"})
    void shouldCallALinkSlowOnlyIfBytesArrivedInTheSecondHalfOfTheStall(long lastBytesMs, long nextStallMs) {
        train(5, "a", "b");
        detector.advance(lastBytesMs * MS);
        detector.onHeartbeat(Progress.NONE, RECEIVED, () -> false);
        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(3500 - lastBytesMs);

        train(1, "a", "b");

        assertThat(msUntilStepStalls(RECEIVED)).isEqualTo(nextStallMs);
    }

    @Test
    void shouldWaitForASlowLinkWhileAMachineHasTheOnlyCopyOfSomeState() {
        train(5, "a", "b");
        hasOnlyCopy = true;

        assertThat(msUntilStepStalls(RECEIVED)).isEqualTo(NEVER);
        detector.advance(3000 * MS);
        detector.onHeartbeat(Progress.NONE, RECEIVED, () -> true);
        assertThat(msUntilStepStalls(Progress.NONE)).isEqualTo(3500);
    }

    @Test
    void shouldGiveUpAFormationAfterTenSecondsWithoutWorkOrBytes() {
        train(5, "a", "b");
        detector.advance(3000 * MS);
        beginGeneration("a", "b");
        assertThat(msUntilFormingStalls(Progress.NONE)).isEqualTo(10_000);

        assertThat(msUntilFormingStalls(RECEIVED)).isEqualTo(NEVER);
    }

    @Test
    void shouldDoubleTheFormationLimitOnlyIfNoMemberBecameReady() {
        detector.onFormingFailed(false);
        beginGeneration("a", "b");
        assertThat(msUntilFormingStalls(Progress.NONE)).isEqualTo(10_000);
        detector.onFormingFailed(true);
        beginGeneration("a", "b");
        assertThat(msUntilFormingStalls(Progress.NONE)).isEqualTo(20_000);

        detector.onFormed();
        beginGeneration("a", "b");

        assertThat(msUntilFormingStalls(Progress.NONE)).isEqualTo(10_000);
    }

    @Test
    void shouldExpelAfterEveryThirdFailedFormationInARow() {
        detector.onFormingFailed(false);
        detector.onFormed();

        assertThat(IntStream.range(0, 6).mapToObj(attempt -> detector.onFormingFailed(false)))
                .containsExactly(false, false, true, false, false, true);
    }
}
