package org.steelworks.ops.run.curves;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.checkpoint.ledger.JsonLinesFile;

/** Adds parsed lines to blocks, and tracks their position on each {@link CurveAxis}. Not thread-safe. */
final class BlockWriter {
    private static final int STEP = CurveAxis.STEP.ordinal();
    private static final int TOKENS = CurveAxis.TOKENS.ordinal();
    private static final int SECONDS = CurveAxis.SECONDS.ordinal();
    private static final double NO_WAIT = StepMetrics.defaultOf(MetricNames.DATA_WAIT);
    private static final double FIRST_CHAPTER = StepMetrics.defaultOf(JsonLinesFile.CHAPTER);

    private final MetricsLine line;
    private final int totalTokens;
    private final int seconds;
    private final int dataWait;
    private final int chapter;

    /** For the column of a validation before a step, the column of that validation. Otherwise 0. */
    private final int[] measuredBefore;

    private final double[] before;
    private final double[] after;

    /** @param position on each axis, before the next line */
    BlockWriter(MetricsLine line, double[] position) {
        this.line = line;
        this.before = position.clone();
        this.after = position.clone();
        this.totalTokens = line.column("tokens_total");
        this.seconds = line.column("seconds");
        this.dataWait = line.column(MetricNames.DATA_WAIT);
        this.chapter = line.column(JsonLinesFile.CHAPTER);
        Map<Integer, Integer> targets = new HashMap<>();
        StepMetrics.MEASURED_BEFORE.forEach((name, target) -> targets.put(line.column(name), line.column(target)));
        this.measuredBefore = new int[Collections.max(targets.keySet()) + 1];
        targets.forEach((column, target) -> measuredBefore[column] = target);
    }

    /** Moves past the parsed line. No axis ever goes back. */
    void advance() {
        System.arraycopy(after, 0, before, 0, after.length);
        after[STEP] = (double) line.step();
        before[STEP] = after[STEP] - 1;
        for (int field = 1; field < line.fields(); field++) {
            double value = line.valueOf(field);
            if (line.columnOf(field) == totalTokens && value > after[TOKENS]) {
                after[TOKENS] = value;
            } else if (line.columnOf(field) == seconds && value > 0) {
                after[SECONDS] += value;
            }
        }
    }

    boolean touches(CurveAxis axis, double from, double to) {
        return after[axis.ordinal()] >= from && before[axis.ordinal()] <= to;
    }

    /** Adds the parsed line to the last block, or to a new one if that has {@code blockLines} lines. */
    void write(List<StepBlock> blocks, long blockLines, long start, long end) {
        if (blocks.isEmpty() || blocks.get(blocks.size() - 1).lines() >= blockLines) {
            blocks.add(new StepBlock(start, before, line.names().size()));
        }
        StepBlock block = blocks.get(blocks.size() - 1);
        long step = line.step();
        boolean hasWait = false;
        boolean hasChapter = false;
        // The validation before the step comes first, so that the one after it is the last value.
        for (int field = 1; field < line.fields(); field++) {
            if (targetOf(line.columnOf(field)) != 0) {
                block.add(targetOf(line.columnOf(field)), step - 1, line.valueOf(field));
            }
        }
        for (int field = 1; field < line.fields(); field++) {
            int column = line.columnOf(field);
            hasWait |= column == dataWait;
            hasChapter |= column == chapter;
            if (targetOf(column) == 0) {
                block.add(column, step, line.valueOf(field));
            }
        }
        if (!hasWait) {
            block.add(dataWait, step, NO_WAIT);
        }
        if (!hasChapter) {
            block.add(chapter, step, FIRST_CHAPTER);
        }
        block.addLine(end, after);
    }

    private int targetOf(int column) {
        return column < measuredBefore.length ? measuredBefore[column] : 0;
    }
}
