package org.steelworks.core.step;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Sends a member's {@link Prepared} message and updated weights to peers, and serves their resend requests. */
final class ItemSender {
    private final MemberContext context;
    private final StepProgress progress;
    private final BucketVersions buckets;
    private final WeightSharing sharing;
    private final StepPort port;
    private final DeferredRequests deferredRequests = new DeferredRequests();
    /** The weights that the running optimizer step has already updated. */
    private final Set<Item> updatedWeights = new HashSet<>();

    private Prepared lastPrepared;

    ItemSender(
            MemberContext context,
            StepProgress progress,
            BucketVersions buckets,
            WeightSharing sharing,
            StepPort port) {
        this.sharing = sharing;
        this.context = context;
        this.progress = progress;
        this.buckets = buckets;
        this.port = port;
    }

    void onGenerationEnded() {
        deferredRequests.clear();
        updatedWeights.clear();
        lastPrepared = null;
    }

    void sendPrepared(Prepared prepared) {
        lastPrepared = prepared;
        port.sendPrepared(
                IntStream.range(0, context.memberCount())
                        .filter(peer -> peer != context.index())
                        .boxed()
                        .toList(),
                prepared);
    }

    /** Sends a bucket's weights as soon as the optimizer has updated them. */
    void onUpdated(long step, int bucket) {
        updatedWeights.add(Item.weights(step, bucket));
        sendWeights(step, bucket);
    }

    /** Sends a bucket's weights to the receivers of the exchange plan, and to the peers that have asked for them. */
    void sendWeights(long step, int bucket) {
        Item weights = Item.weights(step, bucket);
        Set<Integer> peers = new LinkedHashSet<>(context.exchange().weightsReceivers(context.index(), bucket));
        if (sharing.covers(step) && sharing.writes(bucket)) {
            sharing.write(step, bucket);
            context.exchange().localPeers(context.index()).forEach(peers::remove);
        }
        peers.addAll(deferredRequests.take(weights));
        peers.forEach(peer -> port.send(peer, weights));
    }

    void resend(int peer, List<Item> missing) {
        for (Item item : missing) {
            if (item.kind() == ItemKind.PREPARED) {
                if (lastPrepared != null && lastPrepared.step() == item.step()) {
                    port.sendPrepared(List.of(peer), lastPrepared);
                }
            } else if (item.kind() == ItemKind.SHARED) {
                sendIfAvailable(peer, item);
            } else if (!sendIfAvailable(peer, item) && item.step() >= progress.decidedStep()) {
                deferredRequests.add(peer, item);
            }
        }
    }

    /** Answers requests that came before the update of {@code step} was done. */
    void onApplied(long step) {
        updatedWeights.clear();
        deferredRequests.onApplied(step, this::sendIfAvailable);
    }

    private boolean sendIfAvailable(int peer, Item item) {
        boolean available = isAvailable(item);
        if (available) {
            port.send(peer, item);
        }
        return available;
    }

    private boolean isAvailable(Item item) {
        int b = item.bucket();
        if (b < 0 || b >= buckets.count()) {
            return false;
        }
        return switch (item.kind()) {
            case GRADIENT -> context.current().localRoots.contains(item);
            case REDUCED ->
                item.step() == context.current().step
                        && context.current().reduced.get(b);
            case WEIGHTS ->
                updatedWeights.contains(item) || (buckets.hasWeights(b, item.step()) && !buckets.isUpdating(b));
            case SHARED -> sharing.has(b, item.step());
            case STATE -> buckets.hasState(b, item.step()) && !buckets.isUpdating(b);
            case PREPARED -> false;
        };
    }
}
