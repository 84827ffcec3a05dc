package org.steelworks.core.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.dispatch.WorkDispatcher.Change;
import org.steelworks.core.dispatch.WorkDispatcher.Failures;
import org.steelworks.core.dispatch.WorkDispatcher.Policy;
import org.steelworks.core.dispatch.WorkDispatcher.Refusal;

class WorkDispatcherTest {
    private static final int UNIT_COUNT = 40;
    private static final int PER_NODE = 2;
    private static final Duration BUSY = Duration.ofSeconds(1);
    private static final Duration REFUSED = Duration.ofSeconds(20);

    private record Attempt(String id, String node, int unit) {}

    private final WorkDispatcher<String, Attempt> dispatcher =
            new WorkDispatcher<>("me", new Policy(3, BUSY, REFUSED), PER_NODE);

    /** Returns the nodes of the new attempts. */
    private List<String> assign(int wanted) {
        return dispatcher.assign(wanted, (id, node) -> new Attempt(id, node, 0)).stream()
                .map(Attempt::node)
                .toList();
    }

    @Test
    void shouldFillNodesToTheirLimitLeastBusyFirst() {
        dispatcher.listNodes(List.of("b", "a"));

        assertThat(assign(-1)).isEmpty();
        assertThat(assign(1)).containsExactly("b");
        assertThat(dispatcher.busyNodes()).isEqualTo(1);
        assertThat(assign(9)).containsExactly("a", "b", "a");
        assertThat(dispatcher.busyNodes()).isEqualTo(2);
        dispatcher.complete("me-2");
        assertThat(assign(9)).containsExactly("a");
        assertThat(dispatcher.running()).extracting(Attempt::id).containsExactly("me-1", "me-3", "me-4", "me-5");
    }

    @Test
    void shouldNotCountAnExemptAttemptTowardsTheLimit() {
        dispatcher.startRound(1);
        dispatcher.listNodes(List.of("a", "b"));
        assertThat(assign(9)).containsExactly("a", "b");

        dispatcher.exemptFromLimit("me-2");

        assertThat(assign(9)).containsExactly("b");
        assertThat(dispatcher.runningOn("b")).extracting(Attempt::id).containsExactly("me-2", "me-3");
    }

    @Test
    void shouldSkipABusyNodeUntilItIsResumed() {
        dispatcher.listNodes(List.of("a"));

        assertThat(dispatcher.onBusy("a")).isEqualTo(BUSY);

        dispatcher.listNodes(List.of("a"));
        assertThat(assign(1)).isEmpty();
        assertThat(dispatcher.isBlocked()).isTrue();
        assertThat(dispatcher.isRefusedEverywhere()).isFalse();
        dispatcher.resume("a");
        assertThat(dispatcher.isBlocked()).isFalse();
        assertThat(assign(1)).containsExactly("a");
    }

    @Test
    void shouldRememberARefusalAfterItsPause() {
        dispatcher.listNodes(List.of("a", "b"));

        assertThat(dispatcher.onRefused("a", "no file")).isEqualTo(new Refusal(true, REFUSED));
        assertThat(assign(1)).containsExactly("b");
        dispatcher.resume("a");
        assertThat(dispatcher.onRefused("a", "no file").isNew()).isFalse();
        assertThat(dispatcher.onRefused("a", "no model").isNew()).isTrue();
        dispatcher.onRefused("b", "no file");

        assertThat(dispatcher.isRefusedEverywhere()).as("b still runs one").isFalse();
        assertThat(dispatcher.isBlocked()).isFalse();
        dispatcher.remove("me-1");
        assertThat(dispatcher.isRefusedEverywhere()).isTrue();
        dispatcher.forgetRefusal("b");
        assertThat(dispatcher.isRefusedEverywhere()).isFalse();
        assertThat(dispatcher.refusals()).isEqualTo(Map.of("a", "no model"));
    }

    @Test
    void shouldKeepOnlyTheAttemptsOfANodeThatIsNoLongerListed() {
        dispatcher.listNodes(List.of("a", "b"));
        assertThat(assign(1)).containsExactly("a");
        dispatcher.onRefused("a", "no file");

        assertThat(dispatcher.listNodes(List.of("b", "c"))).isEqualTo(new Change<>(List.of("c"), List.of("a")));

        assertThat(dispatcher.refusals()).isEmpty();
        dispatcher.listNodes(List.of("a"));
        assertThat(assign(9)).containsExactly("a");
    }

    @Test
    void shouldRaiseTheLimitOfAFullNodeWithEachCompletedAttempt() {
        dispatcher.listNodes(List.of("a"));
        dispatcher.startRound(3);
        assertThat(dispatcher.markFull("a")).isFalse();
        assertThat(assign(9)).hasSize(1);
        assertThat(dispatcher.markFull("a")).isTrue();

        dispatcher.remove("me-1");
        assertThat(assign(9)).hasSize(1);
        dispatcher.complete("me-2");
        dispatcher.complete("me-2");
        assertThat(assign(9)).hasSize(2);
        dispatcher.complete("me-3");
        dispatcher.complete("me-4");
        assertThat(assign(9)).hasSize(3);
        dispatcher.startRound(5);
        assertThat(assign(9)).hasSize(2);
    }

    @Test
    void shouldCountTheFailuresOfEachUnitUpToTheMaximum() {
        assertThat(dispatcher.countFailure(7)).isEqualTo(new Failures(1, false));
        assertThat(dispatcher.countFailure(7)).isEqualTo(new Failures(2, false));
        assertThat(dispatcher.countFailure(8)).isEqualTo(new Failures(1, false));
        assertThat(dispatcher.countFailure(7)).isEqualTo(new Failures(3, true));

        dispatcher.forgetFailures();
        assertThat(dispatcher.countFailure(7).count()).isEqualTo(1);
        dispatcher.startRound(1);
        assertThat(dispatcher.countFailure(7).count()).isEqualTo(1);
    }

    static IntStream seeds() {
        Integer fixedSeed = Integer.getInteger("steel.seed");
        return fixedSeed == null ? IntStream.range(0, 300) : IntStream.of(fixedSeed);
    }

    /** Nodes join, refuse work, lose attempts, disappear and report on ended attempts, in random order. */
    @ParameterizedTest
    @MethodSource("seeds")
    void shouldCompleteEachUnitExactlyOnceUnderRandomNodeEvents(int seed) {
        Random random = new Random(seed);
        List<String> nodes = List.of("a", "b", "c", "d");
        Deque<Integer> queued =
                new ArrayDeque<>(IntStream.range(0, UNIT_COUNT).boxed().toList());
        List<String> ids = new ArrayList<>();
        List<Integer> done = new ArrayList<>();
        Set<String> listed = new HashSet<>();
        Set<String> paused = new HashSet<>();
        for (int iteration = 0; done.size() < UNIT_COUNT; iteration++) {
            assertThat(iteration).as("seed %d", seed).isLessThan(100_000);
            String node = nodes.get(random.nextInt(nodes.size()));
            String id = ids.isEmpty() ? "" : ids.get(random.nextInt(ids.size()));
            switch (random.nextInt(8)) {
                case 0 -> {
                    if (!listed.add(node)) {
                        listed.remove(node);
                    }
                    paused.retainAll(listed);
                    dispatcher.listNodes(listed);
                }
                case 1 -> {
                    paused.add(node);
                    dispatcher.onRefused(node, "no file");
                }
                case 2 -> {
                    paused.remove(node);
                    dispatcher.resume(node);
                }
                case 3 -> {
                    dispatcher.find(id).ifPresent(attempt -> queued.addFirst(attempt.unit()));
                    dispatcher.remove(id);
                }
                default -> {
                    dispatcher.find(id).ifPresent(attempt -> done.add(attempt.unit()));
                    dispatcher.complete(id);
                }
            }
            for (Attempt attempt :
                    dispatcher.assign(queued.size(), (name, host) -> new Attempt(name, host, queued.removeFirst()))) {
                assertThat(listed).contains(attempt.node());
                assertThat(paused).doesNotContain(attempt.node());
                assertThat(dispatcher.runningOn(attempt.node())).hasSizeLessThanOrEqualTo(PER_NODE);
                ids.add(attempt.id());
            }
        }
        assertThat(ids).doesNotHaveDuplicates();
        assertThat(done).as("seed %d", seed).doesNotHaveDuplicates();
        assertThat(dispatcher.running()).isEmpty();
    }
}
