package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.steelworks.core.generation.GenerationPlan;

/**
 * Fetches optimizer state in the background for buckets newly assigned to this member. Meanwhile the member trains with
 * weights from the buckets' primaries, and receives reduced gradients like any holder. It becomes a full holder of a
 * bucket if the state of the last decided step arrives before the next decision. Otherwise it requests the state again
 * at the next step. The buckets of one update unit count as arrived only together.
 *
 * <p>Steps may be too short for a transfer. After {@link #MAX_STEPS_WITHOUT_PROGRESS} steps without an arrival, the member therefore
 * delays its Prepared until one unit's state has arrived.
 */
final class BackgroundStateFetcher {
    /** The concurrent state transfers from near peers, kept few so that they do not delay step traffic. */
    private static final int NEAR_IN_FLIGHT = 2;

    /** A transfer uses one connection, so each such part of the round trip allows one more. */
    private static final long ROUND_TRIP_PER_TRANSFER_NS = 5_000_000;

    /** A worker has buffers for this many. */
    private static final int MAX_IN_FLIGHT = 8;

    static final int MAX_STEPS_WITHOUT_PROGRESS = 3;
    private static final long RETRY_INTERVAL_NS = 400_000_000L;

    private final BitSet missingBuckets = new BitSet();
    /** The time of the last state request for each bucket, since the last decision. */
    private final Map<Integer, Long> requestedAtNs = new HashMap<>();

    private boolean hadMissingState;
    private int stepsWithoutProgress;

    /** @param hasState whether a bucket's state is at the plan's base step, or will be once pending updates finish */
    void enterGeneration(GenerationPlan plan, int selfIndex, IntPredicate hasState) {
        missingBuckets.clear();
        for (int b = 0; b < plan.generation().bucketCount(); b++) {
            boolean needsFetch =
                    plan.sources()[b] >= 0 && plan.generation().primary(b) != selfIndex && !hasState.test(b);
            missingBuckets.set(b, needsFetch && plan.generation().holds(selfIndex, b));
        }
        hadMissingState = !missingBuckets.isEmpty();
        stepsWithoutProgress = 0;
        requestedAtNs.clear();
    }

    boolean lacks(int bucket) {
        return missingBuckets.get(bucket);
    }

    boolean isComplete() {
        return missingBuckets.isEmpty();
    }

    /** Returns whether this generation started with missing state and all of it has arrived. */
    boolean hasCaughtUp() {
        return hadMissingState && missingBuckets.isEmpty();
    }

    /** Returns whether the next decision must wait for a bucket's state. */
    boolean blocksDecision() {
        return !missingBuckets.isEmpty() && stepsWithoutProgress >= MAX_STEPS_WITHOUT_PROGRESS;
    }

    void onDecided() {
        stepsWithoutProgress++;
        requestedAtNs.clear();
    }

    void onStateArrived(int bucket) {
        missingBuckets.clear(bucket);
        stepsWithoutProgress = 0;
    }

    /**
     * Requests the last decided step's state of a few buckets from their primaries.
     *
     * @param needsState whether a bucket's weights are at that step, but its state is not
     */
    void requestStates(GenerationPlan plan, long decidedStep, IntPredicate needsState, StepPort port, long nowNs) {
        long limit = Math.min(MAX_IN_FLIGHT, NEAR_IN_FLIGHT + port.roundTripNs() / ROUND_TRIP_PER_TRANSFER_NS);
        int inFlight = 0;
        for (int b = missingBuckets.nextSetBit(0); b >= 0 && inFlight < limit; b = missingBuckets.nextSetBit(b + 1)) {
            if (needsState.test(b)) {
                inFlight++;
                Long lastRequestNs = requestedAtNs.get(b);
                if (lastRequestNs == null || nowNs - lastRequestNs >= RETRY_INTERVAL_NS) {
                    requestedAtNs.put(b, nowNs);
                    port.requestItems(List.of(plan.generation().primary(b)), List.of(Item.state(decidedStep, b)));
                }
            }
        }
    }

    /** Asks primaries for the weights after {@code step}, which they send as soon as they have them. */
    void requestWeights(GenerationPlan plan, long step, StepPort port) {
        Map<Integer, List<Item>> byPeer = new HashMap<>();
        missingBuckets.stream()
                .forEach(b -> byPeer.computeIfAbsent(plan.generation().primary(b), peer -> new ArrayList<>())
                        .add(Item.weights(step, b)));
        byPeer.forEach((peer, items) -> {
            for (int from = 0; from < items.size(); from += MissingItems.MAX_ITEMS) {
                port.requestItems(
                        List.of(peer), items.subList(from, Math.min(items.size(), from + MissingItems.MAX_ITEMS)));
            }
        });
    }
}
