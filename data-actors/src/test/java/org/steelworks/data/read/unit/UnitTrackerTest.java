package org.steelworks.data.read.unit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class UnitTrackerTest {
    private static final int UNIT_COUNT = 40;

    private static UnitTracker tracker(int units) {
        return new UnitTracker("me", IntStream.range(0, units).boxed().toList(), 2);
    }

    @Test
    void shouldFillNodesToCapacityLeastBusyFirst() {
        UnitTracker tracker = tracker(5);
        tracker.open("a");
        tracker.open("b");

        List<UnitTracker.Assignment> assignments = tracker.assign();

        assertThat(assignments).extracting(UnitTracker.Assignment::unit).containsExactly(0, 1, 2, 3);
        assertThat(assignments).extracting(UnitTracker.Assignment::node).containsExactly("a", "b", "a", "b");
        assertThat(assignments).extracting(UnitTracker.Assignment::attempt).doesNotHaveDuplicates();
        assertThat(tracker.assign()).isEmpty();
        assertThat(tracker.markDone(assignments.get(1).attempt())).hasValue(1);
        assertThat(tracker.assign()).extracting(UnitTracker.Assignment::node).containsExactly("b");
    }

    @Test
    void shouldReassignReturnedUnitFirstWithoutCountingAFailure() {
        UnitTracker tracker = tracker(4);
        tracker.open("a");
        List<UnitTracker.Assignment> first = tracker.assign();

        tracker.close("a");
        tracker.requeue(first.get(0).attempt());
        assertThat(tracker.assign()).isEmpty();
        assertThat(tracker.isBlocked()).isTrue();
        tracker.open("b");

        List<UnitTracker.Assignment> second = tracker.assign();
        assertThat(second).extracting(UnitTracker.Assignment::unit).containsExactly(0, 2);
        assertThat(tracker.markFailed(second.get(0).attempt())).hasValue(1);
    }

    @Test
    void shouldBackOffFailedUnitAndCountItsFailures() {
        UnitTracker tracker = tracker(1);
        tracker.open("a");
        for (int failures = 1; failures <= 3; failures++) {
            String attempt = tracker.assign().get(0).attempt();

            assertThat(tracker.markFailed(attempt)).hasValue(failures);

            assertThat(tracker.assign()).isEmpty();
            assertThat(tracker.isAllDone()).isFalse();
            tracker.retry(0);
        }
    }

    @Test
    void shouldIgnoreReportsFromStaleAttempts() {
        UnitTracker tracker = tracker(1);
        tracker.open("a");
        String lost = tracker.assign().get(0).attempt();
        tracker.requeue(lost);
        String current = tracker.assign().get(0).attempt();

        assertThat(tracker.markDone(lost)).isEmpty();
        assertThat(tracker.markFailed(lost)).isEmpty();
        assertThat(tracker.requeue(lost)).isEmpty();
        assertThat(tracker.isAllDone()).isFalse();
        assertThat(tracker.markDone(current)).hasValue(0);
        assertThat(tracker.markDone(current)).isEmpty();
        assertThat(tracker.isAllDone()).isTrue();
    }

    static IntStream seeds() {
        Integer fixedSeed = Integer.getInteger("steel.seed");
        return fixedSeed == null ? IntStream.range(0, 300) : IntStream.of(fixedSeed);
    }

    /** Nodes join, refuse work, fail, disappear and report on reassigned units, in random order. */
    @ParameterizedTest
    @MethodSource("seeds")
    void shouldCompleteEachUnitExactlyOnceUnderRandomNodeEvents(int seed) {
        Random random = new Random(seed);
        UnitTracker tracker = tracker(UNIT_COUNT);
        List<String> nodes = List.of("a", "b", "c", "d");
        Map<String, UnitTracker.Assignment> activeAttempts = new HashMap<>();
        List<String> endedAttempts = new ArrayList<>();
        List<Integer> backingOff = new ArrayList<>();
        Set<Integer> done = new HashSet<>();
        Set<String> availableNodes = new HashSet<>();
        for (int iteration = 0; !tracker.isAllDone(); iteration++) {
            assertThat(iteration).as("seed %d", seed).isLessThan(100_000);
            String node = nodes.get(random.nextInt(nodes.size()));
            String attempt = activeAttempts.isEmpty()
                    ? null
                    : List.copyOf(activeAttempts.keySet()).get(random.nextInt(activeAttempts.size()));
            switch (random.nextInt(8)) {
                case 0 -> {
                    tracker.open(node);
                    availableNodes.add(node);
                }
                case 1 -> {
                    tracker.close(node);
                    availableNodes.remove(node);
                }
                case 2, 3 -> {
                    if (attempt != null) {
                        assertThat(tracker.markDone(attempt))
                                .hasValue(activeAttempts.get(attempt).unit());
                        assertThat(done.add(activeAttempts.remove(attempt).unit()))
                                .isTrue();
                        endedAttempts.add(attempt);
                    }
                }
                case 4 -> {
                    if (attempt != null) {
                        backingOff.add(activeAttempts.get(attempt).unit());
                        assertThat(tracker.markFailed(attempt)).isPresent();
                        activeAttempts.remove(attempt);
                        endedAttempts.add(attempt);
                    }
                }
                case 5 -> {
                    if (attempt != null) {
                        tracker.requeue(attempt);
                        activeAttempts.remove(attempt);
                        endedAttempts.add(attempt);
                    }
                }
                case 6 -> {
                    if (!endedAttempts.isEmpty()) {
                        String staleAttempt = endedAttempts.get(random.nextInt(endedAttempts.size()));
                        assertThat(tracker.markDone(staleAttempt)).isEmpty();
                        assertThat(tracker.markFailed(staleAttempt)).isEmpty();
                        assertThat(tracker.requeue(staleAttempt)).isEmpty();
                    }
                }
                default -> {
                    if (!backingOff.isEmpty()) {
                        tracker.retry(backingOff.remove(random.nextInt(backingOff.size())));
                    }
                }
            }
            for (UnitTracker.Assignment assignment : tracker.assign()) {
                assertThat(availableNodes).contains(assignment.node());
                assertThat(done).doesNotContain(assignment.unit());
                assertThat(activeAttempts.values())
                        .extracting(UnitTracker.Assignment::unit)
                        .doesNotContain(assignment.unit());
                assertThat(activeAttempts.put(assignment.attempt(), assignment)).isNull();
            }
            for (String nodeName : nodes) {
                assertThat(activeAttempts.values().stream().filter(d -> d.node().equals(nodeName)))
                        .hasSizeLessThanOrEqualTo(2);
            }
        }
        assertThat(done).as("seed %d", seed).hasSize(UNIT_COUNT);
        assertThat(activeAttempts).isEmpty();
    }
}
