package org.steelworks.data.plan;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Decides which node feeds a run. The current node is kept while it works. Otherwise another node with the shards is
 * chosen. The coordinator's node is the last resort, and opens the shards only if no data node has them. A pure
 * function.
 */
public final class FeedRule {
    /** A node's status with respect to a run's shards. */
    public enum Standing {
        /** Not yet asked to open the shards. Applies only to the coordinator's node. */
        UNASKED,
        /** The node is opening the shards. */
        ASKED,
        /** The node has all shards open. */
        HAS,
        /** The node has the shards, but has stopped responding. */
        SILENT,
        /** The node cannot open the shards. */
        LACKS,
        /** The node had the shards open, but a shard or its feed failed. */
        BROKE
    }

    /** Whether more nodes may join the cluster. */
    public enum Others {
        /** No more nodes are expected. */
        NONE,
        /** Nodes may join at any time. */
        MAY_COME,
        /** Earlier nodes are expected to rejoin soon, so the coordinator's node is not asked yet. */
        AWAITED
    }

    /**
     * When to retry nodes that lacked shards, which may have been copied to them since.
     *
     * @param due whether the retry interval has elapsed. Applies while the run has no feed.
     * @param beforeFailing whether to retry once more before failing the run
     */
    public record Again(boolean due, boolean beforeFailing) {}

    /**
     * A candidate node.
     *
     * @param own whether it is the coordinator's node
     * @param reason why it lacks the shards or has failed, otherwise empty
     */
    public record Seat(String node, boolean own, Standing standing, String reason) {}

    /** An action and its reason. */
    public sealed interface Decision {
        Reason reason();
    }

    /** Keep the current node. */
    public record Keep(Reason reason) implements Decision {}

    /** Switch to the candidate with this index. */
    public record Take(int seat, Reason reason) implements Decision {}

    /** Ask the coordinator's node to open the shards. */
    public record AskOwn(Reason reason) implements Decision {}

    /**
     * Retry all nodes that lack shards.
     *
     * @param last whether this is the final attempt before the run fails
     */
    public record AskAgain(boolean last, Reason reason) implements Decision {}

    /** No node can feed the run yet. */
    public record Wait(Reason reason) implements Decision {}

    /** No node can feed the run, and waiting will not help. */
    public record Fail(Reason reason) implements Decision {}

    private FeedRule() {}

    /**
     * Decides on the next action. Call it after every change.
     *
     * @param seats all nodes, including the coordinator's
     * @param current the index of the feeding node, or -1
     * @param left why the previous feeding node is no longer a candidate, or empty
     * @param begins whether the run is new. If so, all nodes must reply first, so that their shards can be compared.
     */
    public static Decision decide(
            List<Seat> seats, int current, Reason left, boolean begins, Others others, Again again) {
        Seat now = current < 0 ? null : seats.get(current);
        if (now != null && now.standing() == Standing.HAS) {
            return new Keep(ReasonCode.FEED_STAYS.of(now.node()));
        }
        List<String> asked = names(seats, Standing.ASKED);
        if (begins && !asked.isEmpty()) {
            return new Wait(ReasonCode.FEED_OPENING.of(String.join(", ", asked)));
        }
        int next = withShards(seats);
        if (next >= 0) {
            return new Take(
                    next, (now == null ? left : said(now)).and(taking(seats.get(next), now == null && left.isEmpty())));
        }
        if (!asked.isEmpty()) {
            return new Wait(ReasonCode.FEED_OPENING.of(String.join(", ", asked)));
        }
        boolean broke = seats.stream().anyMatch(seat -> seat.standing() == Standing.BROKE);
        boolean unasked = seats.stream().anyMatch(seat -> seat.standing() == Standing.UNASKED);
        if (unasked && others == Others.AWAITED && !broke) {
            return waiting(ReasonCode.FEED_AWAITS_NODES.of(), seats, again);
        }
        if (unasked) {
            return new AskOwn(withReasons(ReasonCode.NO_DATA_NODE_HAS_SHARDS.of(), seats));
        }
        if (now != null && now.standing() == Standing.SILENT) {
            return waiting(withReasons(ReasonCode.ONLY_FEED_SILENT.of(now.node()), seats), seats, again);
        }
        if (!broke && others != Others.NONE) {
            return waiting(ReasonCode.FEED_AWAITS_SHARDS.of(nobody(seats)), seats, again);
        }
        return again.beforeFailing() && lacking(seats) ? new AskAgain(true, nobody(seats)) : new Fail(nobody(seats));
    }

    private static Decision waiting(Reason reason, List<Seat> seats, Again again) {
        return again.due() && lacking(seats) ? new AskAgain(false, reason) : new Wait(reason);
    }

    private static boolean lacking(List<Seat> seats) {
        return seats.stream().anyMatch(seat -> seat.standing() == Standing.LACKS);
    }

    private static List<String> names(List<Seat> seats, Standing standing) {
        return seats.stream()
                .filter(seat -> seat.standing() == standing)
                .map(Seat::node)
                .toList();
    }

    /**
     * Returns the index of the first data node with the shards, else of the coordinator's node if it has them, else -1.
     */
    private static int withShards(List<Seat> seats) {
        int own = -1;
        for (int i = 0; i < seats.size(); i++) {
            if (seats.get(i).standing() == Standing.HAS) {
                if (!seats.get(i).own()) {
                    return i;
                }
                own = i;
            }
        }
        return own;
    }

    private static Reason said(Seat lost) {
        return switch (lost.standing()) {
            case SILENT -> ReasonCode.FEED_SILENT.of(lost.node());
            case ASKED -> ReasonCode.FEED_OUTDATED.of(lost.node());
            case UNASKED, HAS, LACKS, BROKE -> ReasonCode.FEED_BROKE.of(lost.node(), lost.reason());
        };
    }

    private static Reason taking(Seat next, boolean first) {
        return first ? ReasonCode.FEED_CHOSEN.of(next.node()) : ReasonCode.FEED_REPLACED.of(next.node());
    }

    private static Reason withReasons(Reason what, List<Seat> seats) {
        Reason said = Reason.all(seats.stream()
                .filter(seat -> !seat.reason().isEmpty())
                .map(seat -> ReasonCode.NAMED.of(seat.node(), seat.reason()))
                .toList());
        return said.isEmpty() ? what : ReasonCode.NAMED.of(what, said);
    }

    private static Reason nobody(List<Seat> seats) {
        return seats.size() == 1
                ? Reason.plain(seats.get(0).reason())
                : withReasons(ReasonCode.NO_NODE_HAS_SHARDS.of(), seats);
    }
}
