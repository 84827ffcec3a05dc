package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.steelworks.checkpoint.ledger.Bookmark;
import org.steelworks.checkpoint.store.DirectoryStore;

/**
 * Serves any range of a run's curves at any resolution, without losing a spike. It summarizes {@code metrics.jsonl} in a
 * bounded number of blocks, and reads the lines of a short range from the file. Blocks on disk I/O. Thread-safe.
 */
public final class MetricsIndex {
    /** Up to this number, {@link #steps} leaves out no step. */
    public static final int MAX_EXACT_STEPS = 2048;

    private static final int MAX_BLOCKS = 1024;

    /** A range with more lines is drawn from its blocks, unless it has very few of them. */
    private static final int MAX_LINES_READ = 50_000;

    private static final int MIN_BLOCKS_DRAWN = 16;

    /** A range on an axis, and the number of intervals into which it is divided at most. */
    public record Window(CurveAxis axis, double from, double to, int intervals) {}

    /** @param stepsPerInterval 1 if the points have every step */
    public record Curves(long stepsPerInterval, Map<String, List<CurvePoint>> points) {}

    private record State(
            long position, List<String> names, long blockLines, Map<Long, Long> rewinds, List<byte[]> blocks) {}

    private interface BlockReader {
        void read(MetricsTail part, StepBlock block, MetricsTail.LineConsumer lines) throws IOException;
    }

    private final Path file;
    private final Bookmark bookmark;
    private final MetricsTail tail;
    private final Rewinds rewinds = new Rewinds();
    private MetricsLine line;
    private BlockWriter writer;
    private List<StepBlock> blocks;
    private long blockLines;

    /** The offset of the newest line if it may still change, otherwise -1. */
    private long unfinishedLine;

    public MetricsIndex(Path file) {
        this.file = file;
        this.tail = new MetricsTail(file);
        this.bookmark = new Bookmark(
                new DirectoryStore(file.toAbsolutePath().getParent()),
                "",
                file.getFileName().toString(),
                "curve-blocks");
        clear();
    }

    private void clear() {
        restore(new State(0, List.of(), 1, Map.of(), List.of()));
    }

    private void restore(State state) {
        tail.skipTo(state.position());
        line = new MetricsLine(state.names());
        blockLines = state.blockLines();
        rewinds.restore(state.rewinds());
        blocks = state.blocks().stream().map(StepBlock::new).collect(Collectors.toCollection(ArrayList::new));
        writer = new BlockWriter(line, endPosition());
    }

    private double[] endPosition() {
        return blocks.isEmpty() ? new double[CurveAxis.values().length] : newest().after();
    }

    private StepBlock newest() {
        return blocks.get(blocks.size() - 1);
    }

    /** Reads newly appended lines. A missing file counts as empty, and a truncated file is read again from its start. */
    public synchronized void refresh() throws IOException {
        if (tail.position() == 0) {
            bookmark.read(State.class).filter(state -> hasRoom(state.names())).ifPresent(this::restore);
        }
        unfinishedLine = -1;
        try {
            tail.readLines(this::clear, this::onLine);
        } catch (UncheckedIOException e) {
            clear();
            throw e.getCause();
        }
        if (unfinishedLine >= 0) {
            tail.skipTo(unfinishedLine);
        }
    }

    /** A bookmark does not record omitted metrics, so a full index has none. */
    private static boolean hasRoom(List<String> names) {
        return names.size() < MetricsLine.OPEN_COLUMNS;
    }

    private void onLine(String text) throws IOException {
        line.parse(text);
        if (!blocks.isEmpty() && line.step() <= newest().after(CurveAxis.STEP)) {
            removeFrom(line.step());
            line.parse(text);
        }
        if (blocks.size() == MAX_BLOCKS && newest().lines() >= blockLines) {
            blocks = StepBlock.merged(blocks, 2);
            blockLines *= 2;
        }
        writer.advance();
        writer.write(blocks, blockLines, tail.position(), tail.position() + text.length() + 1);
        unfinishedLine = MetricsTail.awaitsValidation(text) ? tail.position() : -1;
    }

    /** A line supersedes the earlier lines of its step and of later steps. */
    private void removeFrom(long step) {
        rewinds.add(tail.position(), step);
        StepBlock cut;
        do {
            cut = blocks.remove(blocks.size() - 1);
        } while (!blocks.isEmpty() && newest().after(CurveAxis.STEP) >= step);
        Window all = new Window(CurveAxis.STEP, Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY, 1);
        try {
            blocks.addAll(read(cut, Math.min(cut.end(), tail.position()), all, blockLines));
        } catch (IOException e) {
            // The tail would take a checked exception for a damaged line.
            throw new UncheckedIOException(e);
        }
        writer = new BlockWriter(line, endPosition());
    }

    /** Reads the lines in force from a block's start up to an offset, and summarizes those in the window anew. */
    private List<StepBlock> read(StepBlock first, long end, Window window, long linesPerBlock) throws IOException {
        List<StepBlock> finer = new ArrayList<>();
        BlockWriter reader = new BlockWriter(line, first.before());
        MetricsTail part = new MetricsTail(file);
        part.readRange(first.start(), end, text -> {
            line.parse(text);
            if (rewinds.isInForce(part.position(), line.step())) {
                reader.advance();
                if (reader.touches(window.axis(), window.from(), window.to())) {
                    reader.write(finer, linesPerBlock, part.position(), part.position() + text.length() + 1);
                }
            }
        });
        return finer;
    }

    /** Lets later readers skip the lines read so far. Only the node that coordinates the run may call this. */
    synchronized void saveBookmark() {
        if (!hasRoom(line.names())) {
            return;
        }
        bookmark.saveIfDue(
                tail.position(),
                () -> new State(
                        tail.position(),
                        line.names(),
                        blockLines,
                        rewinds.all(),
                        blocks.stream().map(StepBlock::toBytes).toList()));
    }

    /** Returns the first few metrics that have no curve because the run has too many. Empty if all have one. */
    public synchronized List<String> omitted() {
        return line.omitted();
    }

    /** Returns the last step, with the last value of each metric. Before the first step, it is step 0 without values. */
    public synchronized StepMetrics latest() {
        Map<String, Double> values = new LinkedHashMap<>();
        for (StepBlock all : StepBlock.merged(blocks, MAX_BLOCKS)) {
            for (int column = 1; column < line.names().size(); column++) {
                String name = line.names().get(column);
                if (all.has(column)
                        && (Double.isNaN(StepMetrics.defaultOf(name))
                                || all.points(column, CurveAxis.STEP, false).stream()
                                        .anyMatch(point -> point.value() != StepMetrics.defaultOf(name)))) {
                    values.put(name, all.last(column));
                }
            }
        }
        return new StepMetrics((long) endPosition()[CurveAxis.STEP.ordinal()], values);
    }

    /** Returns the lowest and the highest value of each metric in each interval of a window. */
    public synchronized Curves curves(Window window, Collection<String> names) throws IOException {
        CurveAxis axis = window.axis();
        List<StepBlock> inside = blocks.stream()
                .filter(block -> block.after(axis) >= window.from() && block.before(axis) <= window.to())
                .toList();
        long lines = (long) Math.ceil(
                inside.stream().mapToDouble(block -> linesInside(block, window)).sum());
        long stepsPerInterval;
        if (blockLines > 1
                && !inside.isEmpty()
                && inside.size() < window.intervals()
                && (lines <= MAX_LINES_READ || inside.size() < MIN_BLOCKS_DRAWN)) {
            stepsPerInterval = divideUp(lines, window.intervals());
            inside = read(inside.get(0), inside.get(inside.size() - 1).end(), window, stepsPerInterval);
        } else {
            int count = (int) divideUp(inside.size(), window.intervals());
            stepsPerInterval = count * blockLines;
            inside = StepBlock.merged(inside, count);
        }
        Map<String, List<CurvePoint>> points = new LinkedHashMap<>();
        for (String name : names) {
            int column = line.names().indexOf(name);
            List<CurvePoint> curve = new ArrayList<>();
            for (int i = 0; column > 0 && i < inside.size(); i++) {
                curve.addAll(inside.get(i).points(column, axis, i == inside.size() - 1));
            }
            points.put(name, curve);
        }
        return new Curves(stepsPerInterval, points);
    }

    /**
     * Returns the exact lines of the steps after a given one. Of many steps, it returns a bounded number: the first, the
     * {@link #lastSteps}, and those at which a metric has its lowest or highest value in an interval.
     */
    public synchronized List<StepMetrics> steps(long after) throws IOException {
        Set<String> names = latest().values().keySet();
        int intervals = Math.max(1, MAX_EXACT_STEPS / Math.max(1, names.size()));
        Window window = new Window(CurveAxis.STEP, (double) after, Double.POSITIVE_INFINITY, intervals);
        List<StepBlock> inside = blocks.stream()
                .filter(block -> block.after(CurveAxis.STEP) > after)
                .toList();
        if (Math.round(inside.stream()
                        .mapToDouble(block -> linesInside(block, window))
                        .sum())
                <= MAX_EXACT_STEPS) {
            return exactLines(
                    inside,
                    step -> step > after,
                    (part, block, lines) -> part.readRange(block.start(), block.end(), lines));
        }
        NavigableSet<Long> chosen = stepsOfLastValues();
        chosen.add(Math.max(after + 1, firstStep()));
        curves(window, names).points().values().forEach(curve -> curve.forEach(point -> chosen.add(point.step())));
        return exactLines(new TreeSet<>(chosen.tailSet(after, false)));
    }

    /** Returns the exact lines that hold each metric's last value, such as the newest step and the newest validated one. */
    public synchronized List<StepMetrics> lastSteps() throws IOException {
        return exactLines(stepsOfLastValues());
    }

    private NavigableSet<Long> stepsOfLastValues() {
        NavigableSet<Long> steps = new TreeSet<>();
        for (StepBlock all : StepBlock.merged(blocks, MAX_BLOCKS)) {
            for (int column = 1; column < line.names().size(); column++) {
                if (all.has(column)) {
                    // The validation of the initial weights is in the line of the first step.
                    steps.add(Math.max(all.lastStep(column), firstStep()));
                }
            }
        }
        return steps;
    }

    private long firstStep() {
        return blocks.get(0).firstStep();
    }

    private List<StepMetrics> exactLines(NavigableSet<Long> steps) throws IOException {
        List<StepBlock> where =
                blocks.stream().filter(block -> !block.among(steps).isEmpty()).toList();
        return exactLines(where, steps::contains, (part, block, lines) -> {
            if (rewinds.hasAnyBetween(block.start(), block.end())) {
                part.readRange(block.start(), block.end(), lines);
            } else {
                part.readAround(new TreeSet<>(block.among(steps)), block.start(), block.end(), lines);
            }
        });
    }

    /** Reads lines from the file, because the blocks hold neither whole lines nor the last bits of a value. */
    private List<StepMetrics> exactLines(List<StepBlock> where, LongPredicate wanted, BlockReader reader)
            throws IOException {
        List<StepMetrics> steps = new ArrayList<>();
        MetricsTail part = new MetricsTail(file);
        for (StepBlock block : Files.isRegularFile(file) ? where : List.<StepBlock>of()) {
            reader.read(part, block, text -> {
                long step = StepMetricsJson.step(text);
                if (wanted.test(step) && rewinds.isInForce(part.position(), step)) {
                    steps.add(StepMetricsJson.parse(text));
                }
            });
        }
        return steps;
    }

    /** Returns a metric's best finite value in the whole run, or empty if it has none. */
    public synchronized Optional<CurvePoint> best(String name) {
        int column = line.names().indexOf(name);
        double sign = MetricNames.higherIsBetter(name) ? -1 : 1;
        return StepBlock.merged(column > 0 ? blocks : List.of(), MAX_BLOCKS).stream()
                .flatMap(all -> all.points(column, CurveAxis.STEP, false).stream())
                .filter(point -> Double.isFinite(point.value()))
                .min(Comparator.comparingDouble(point -> sign * point.value()));
    }

    /** Returns a metric's value at one step, or NaN if that step has none. */
    public double valueAt(String name, long step) throws IOException {
        Window window = new Window(CurveAxis.STEP, (double) step, (double) step, MAX_BLOCKS);
        return curves(window, List.of(name)).points().get(name).stream()
                .filter(point -> point.step() == step)
                .mapToDouble(CurvePoint::value)
                .findFirst()
                .orElse(Double.NaN);
    }

    private static double linesInside(StepBlock block, Window window) {
        double before = block.before(window.axis());
        double after = block.after(window.axis());
        double overlap = Math.min(after, window.to()) - Math.max(before, window.from());
        return block.lines() * (after > before ? overlap / (after - before) : 1);
    }

    private static long divideUp(long count, long parts) {
        return Math.max(1, (count + parts - 1) / parts);
    }

    /** Returns a step's position on an axis. A step beyond the last one has the position of that one. */
    public synchronized double position(CurveAxis axis, long step) {
        return axis == CurveAxis.STEP
                ? (double) step
                : blocks.stream()
                        .filter(block -> block.after(CurveAxis.STEP) >= step)
                        .mapToDouble(block -> block.position(axis, step))
                        .findFirst()
                        .orElse(endPosition()[axis.ordinal()]);
    }
}
