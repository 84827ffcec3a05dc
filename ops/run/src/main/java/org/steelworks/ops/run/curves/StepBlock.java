package org.steelworks.ops.run.curves;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;

/**
 * Summarizes consecutive lines of {@code metrics.jsonl}: where they are, and each metric's extremes and mean. All of it
 * is one array of doubles, which is small and can be stored as it is. Not thread-safe.
 */
final class StepBlock {
    private static final int AXES = CurveAxis.values().length;
    private static final int START = 0;
    private static final int END = 1;
    private static final int LINES = 2;

    /** The position on each axis before the first step, and then after the last one. */
    private static final int BEFORE = 3;

    private static final int AFTER = BEFORE + AXES;
    private static final int HEADER = AFTER + AXES;

    // The cells of each column. A step is stored plus one, so that 0 means none.
    private static final int FINITE = 0;
    private static final int SUM = 1;
    private static final int MIN = 2;
    private static final int MIN_STEP = 3;
    private static final int MAX = 4;
    private static final int MAX_STEP = 5;
    private static final int LAST = 6;
    private static final int LAST_STEP = 7;
    private static final int GAP_STEP = 8;
    private static final int COLUMN = 9;

    private double[] cells;

    /** @param before the position on each axis */
    StepBlock(long start, double[] before, int columns) {
        cells = new double[HEADER + columns * COLUMN];
        cells[START] = (double) start;
        System.arraycopy(before, 0, cells, BEFORE, AXES);
    }

    StepBlock(byte[] stored) {
        cells = new double[stored.length / Double.BYTES];
        ByteBuffer.wrap(stored).asDoubleBuffer().get(cells);
    }

    byte[] toBytes() {
        ByteBuffer bytes = ByteBuffer.allocate(cells.length * Double.BYTES);
        bytes.asDoubleBuffer().put(cells);
        return bytes.array();
    }

    /** The offset of the first line. */
    long start() {
        return (long) cells[START];
    }

    /** The offset after the last line. */
    long end() {
        return (long) cells[END];
    }

    long lines() {
        return (long) cells[LINES];
    }

    double before(CurveAxis axis) {
        return cells[BEFORE + axis.ordinal()];
    }

    double after(CurveAxis axis) {
        return cells[AFTER + axis.ordinal()];
    }

    /** The position on each axis before the first step. */
    double[] before() {
        return Arrays.copyOfRange(cells, BEFORE, AFTER);
    }

    double[] after() {
        return Arrays.copyOfRange(cells, AFTER, HEADER);
    }

    long firstStep() {
        return (long) before(CurveAxis.STEP) + 1;
    }

    /** Returns those of the steps that lie between this block's first and last. */
    List<Long> among(NavigableSet<Long> steps) {
        return steps.tailSet(firstStep(), true).stream()
                .takeWhile(step -> step <= after(CurveAxis.STEP))
                .toList();
    }

    /** Interpolates a step's position, as if all steps of the block were alike. */
    double position(CurveAxis axis, long step) {
        double fraction = (step - before(CurveAxis.STEP)) / (after(CurveAxis.STEP) - before(CurveAxis.STEP));
        return axis == CurveAxis.STEP ? (double) step : before(axis) + fraction * (after(axis) - before(axis));
    }

    void addLine(long end, double[] after) {
        cells[END] = (double) end;
        cells[LINES]++;
        System.arraycopy(after, 0, cells, AFTER, AXES);
    }

    void add(int column, long step, double value) {
        int at = HEADER + column * COLUMN;
        grow(at + COLUMN);
        double stored = step + 1.0;
        cells[at + LAST] = value;
        cells[at + LAST_STEP] = stored;
        if (Double.isFinite(value)) {
            addExtremes(at, value, stored, value, stored);
            cells[at + FINITE]++;
            cells[at + SUM] += value;
        } else if (cells[at + GAP_STEP] == 0) {
            cells[at + GAP_STEP] = stored;
        }
    }

    private void addExtremes(int at, double min, double minStep, double max, double maxStep) {
        boolean first = cells[at + FINITE] == 0;
        if (first || min < cells[at + MIN]) {
            cells[at + MIN] = min;
            cells[at + MIN_STEP] = minStep;
        }
        if (first || max > cells[at + MAX]) {
            cells[at + MAX] = max;
            cells[at + MAX_STEP] = maxStep;
        }
    }

    private void grow(int length) {
        if (cells.length < length) {
            cells = Arrays.copyOf(cells, length);
        }
    }

    /** Adds the block that follows this one. */
    void append(StepBlock next) {
        double[] other = next.cells;
        grow(other.length);
        cells[END] = other[END];
        cells[LINES] += other[LINES];
        System.arraycopy(other, AFTER, cells, AFTER, AXES);
        for (int at = HEADER; at < other.length; at += COLUMN) {
            if (other[at + FINITE] > 0) {
                addExtremes(at, other[at + MIN], other[at + MIN_STEP], other[at + MAX], other[at + MAX_STEP]);
                cells[at + FINITE] += other[at + FINITE];
                cells[at + SUM] += other[at + SUM];
            }
            if (other[at + LAST_STEP] > 0) {
                cells[at + LAST] = other[at + LAST];
                cells[at + LAST_STEP] = other[at + LAST_STEP];
            }
            if (cells[at + GAP_STEP] == 0) {
                cells[at + GAP_STEP] = other[at + GAP_STEP];
            }
        }
    }

    /** Merges each {@code count} blocks into a new one. */
    static List<StepBlock> merged(List<StepBlock> blocks, int count) {
        List<StepBlock> merged = new ArrayList<>();
        for (int i = 0; i < blocks.size(); i++) {
            if (i % count == 0) {
                merged.add(new StepBlock(blocks.get(i).start(), blocks.get(i).before(), 0));
            }
            merged.get(merged.size() - 1).append(blocks.get(i));
        }
        return merged;
    }

    boolean has(int column) {
        int at = HEADER + column * COLUMN;
        return at < cells.length && cells[at + LAST_STEP] > 0;
    }

    /** The step of a metric's last value. */
    long lastStep(int column) {
        return (long) cells[HEADER + column * COLUMN + LAST_STEP] - 1;
    }

    double last(int column) {
        return cells[HEADER + column * COLUMN + LAST];
    }

    /**
     * Returns a metric's lowest value, its highest value and its first value that is not finite, in step order.
     *
     * @param withLast whether to return its last value too
     */
    List<CurvePoint> points(int column, CurveAxis axis, boolean withLast) {
        if (!has(column)) {
            return List.of();
        }
        int at = HEADER + column * COLUMN;
        Map<Long, Double> values = new TreeMap<>();
        values.put((long) cells[at + MIN_STEP] - 1, cells[at + MIN]);
        values.put((long) cells[at + MAX_STEP] - 1, cells[at + MAX]);
        values.put((long) cells[at + GAP_STEP] - 1, Double.NaN);
        if (withLast) {
            values.put((long) cells[at + LAST_STEP] - 1, cells[at + LAST]);
        }
        values.remove(-1L);
        double mean = cells[at + SUM] / cells[at + FINITE];
        List<CurvePoint> points = new ArrayList<>();
        values.forEach((step, value) -> points.add(new CurvePoint(step, position(axis, step), value, mean)));
        return points;
    }
}
