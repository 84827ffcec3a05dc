package org.steelworks.ops.node.status;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The last hour of a machine, an actor or a worker, with one cell for each minute. Immutable, and of a fixed size. */
public final class HourStrip {
    public static final int MINUTES = 60;
    static final long MINUTE_MS = 60_000;
    public static final HourStrip EMPTY = new HourStrip(0, new Cell[MINUTES]);

    /**
     * One minute.
     *
     * @param condition the worst one. A restart counts, however short it was
     * @param mailbox the longest one
     */
    public record Cell(Condition condition, long mailbox) {
        private static final Cell IDLE = new Cell(Condition.IDLE, 0);
        private static final Cell WORKING = new Cell(Condition.WORKING, 0);

        /** Most minutes are alike, and share one object. */
        private Cell shared() {
            return equals(IDLE) ? IDLE : equals(WORKING) ? WORKING : this;
        }

        private Cell and(@Nullable Cell other) {
            return other == null
                    ? this
                    : new Cell(condition.orWorse(other.condition), Math.max(mailbox, other.mailbox));
        }
    }

    /** The minute of the last cell, counted from 1970. */
    private final long lastMinute;

    private final @Nullable Cell[] cells;

    private HourStrip(long lastMinute, @Nullable Cell[] cells) {
        this.lastMinute = lastMinute;
        this.cells = cells;
    }

    /** The cells of the hour up to a moment, oldest first. A minute without a report is null. */
    public List<@Nullable Cell> cells(long nowMs) {
        return Arrays.asList(endingAt(nowMs / MINUTE_MS));
    }

    private @Nullable Cell[] endingAt(long minute) {
        @Nullable Cell[] shifted = new Cell[MINUTES];
        long shift = Math.max(0, minute - lastMinute);
        if (shift < MINUTES) {
            System.arraycopy(cells, (int) shift, shifted, 0, MINUTES - (int) shift);
        }
        return shifted;
    }

    /** Returns this strip itself if the observation changes no cell. */
    HourStrip with(long nowMs, Cell observed) {
        long minute = Math.max(lastMinute, nowMs / MINUTE_MS);
        Cell before = minute == lastMinute ? cells[MINUTES - 1] : null;
        Cell cell = observed.and(before).shared();
        if (cell.equals(before)) {
            return this;
        }
        @Nullable Cell[] next = endingAt(minute);
        next[MINUTES - 1] = cell;
        return new HourStrip(minute, next);
    }

    /** Returns the worse of the two strips in each minute. */
    public HourStrip and(HourStrip other) {
        long minute = Math.max(lastMinute, other.lastMinute);
        @Nullable Cell[] merged = endingAt(minute);
        @Nullable Cell[] others = other.endingAt(minute);
        for (int i = 0; i < MINUTES; i++) {
            Cell cell = others[i];
            merged[i] = cell == null ? merged[i] : cell.and(merged[i]);
        }
        return new HourStrip(minute, merged);
    }

    boolean isOver(long nowMs) {
        return nowMs / MINUTE_MS - lastMinute >= MINUTES;
    }
}
