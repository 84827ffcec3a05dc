package org.steelworks.data.plan;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Which node feeds a run: the one that does as long as it can, else another that has the shards, data nodes before the
 * node of the run's coordinator, which need not even read them where others have them. Pure.
 */
public final class FeedRule {
    /** How a node stands to the shards of a run. */
    public enum Standing {
        /** Nobody asked it yet; only the coordinator's own node is ever left unasked. */
        UNASKED,
        /** It was asked and reads them. */
        ASKED,
        /** It has all of them open. */
        HAS,
        /** It has them, and has not answered for long. */
        SILENT,
        /** It cannot open them. */
        LACKS,
        /** It had them, and they or its feed failed. */
        BROKE
    }

    /** Whether nodes may join that are not there yet. */
    public enum Others {
        /** No: what nobody has now nobody will have. */
        NONE,
        /** Yes, some time. */
        MAY_COME,
        /** Those of before are about to be back: the own node is not asked yet. */
        AWAITED
    }

    /**
     * Whether nodes that lack shards are asked again, to which they may have been copied since.
     *
     * @param due while nobody feeds the run: they were asked long ago
     * @param beforeFailing before the run is given up: they were not yet since somebody fed it
     */
    public record Again(boolean due, boolean beforeFailing) {}

    /**
     * A node.
     *
     * @param own whether it is the coordinator's
     * @param reason why it lacks the shards or broke, else empty
     */
    public record Seat(String node, boolean own, Standing standing, String reason) {}

    /** What to do, with a sentence why. */
    public sealed interface Decision {
        Reason reason();
    }

    /** All stays as it is. */
    public record Keep(Reason reason) implements Decision {}

    /** The seat with this index feeds the run from now on. */
    public record Take(int seat, Reason reason) implements Decision {}

    /** Have the own node open the shards. */
    public record AskOwn(Reason reason) implements Decision {}

    /**
     * Have all nodes that lack shards open them again.
     *
     * @param last because the run is given up otherwise
     */
    public record AskAgain(boolean last, Reason reason) implements Decision {}

    /** Nobody feeds the run for the time being. */
    public record Wait(Reason reason) implements Decision {}

    /** Nobody can, and that will not change by itself. */
    public record Fail(Reason reason) implements Decision {}

    private FeedRule() {}

    /**
     * Decides anew after each change.
     *
     * @param seats all nodes that there are, the own one among them
     * @param current index of the one that feeds the run, or -1
     * @param left why the one that did is not among the seats any more, or empty
     * @param begins whether the run is new: what all nodes have under its paths is compared before any of it is trained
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

    /** The first other node that has them, else the own one if it has, else -1. */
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
