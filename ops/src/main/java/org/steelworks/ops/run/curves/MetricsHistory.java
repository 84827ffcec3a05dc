package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.steelworks.checkpoint.ledger.Bookmark;
import org.steelworks.checkpoint.store.DirectoryStore;

/** Reads a run's {@code metrics.jsonl} and keeps downsampled curves in bounded memory. Thread-safe. */
public final class MetricsHistory {
    private record State(
            long position, long unreadable, StepDownsampler.State steps, StepDownsampler.State validated) {}

    private final Bookmark bookmark;
    private final MetricsTail tail;
    private final StepDownsampler steps = new StepDownsampler();
    private final StepDownsampler validated = new StepDownsampler();
    /** The newest line if it was skipped without parsing, otherwise null. */
    private byte[] skippedLine;

    private long otherUnreadable;

    public MetricsHistory(Path path) {
        this.tail = new MetricsTail(path);
        this.bookmark = new Bookmark(
                new DirectoryStore(path.toAbsolutePath().getParent()),
                "",
                path.getFileName().toString(),
                "curves");
    }

    /**
     * Reads newly appended lines. A missing file counts as empty, and a truncated file is read again from its start.
     */
    public synchronized void refresh() throws IOException {
        if (tail.position() == 0) {
            bookmark.read(State.class).ifPresent(this::restore);
        }
        skippedLine = null;
        tail.readLines(
                () -> {
                    steps.clear();
                    validated.clear();
                },
                this::onLine);
        if (skippedLine != null) {
            try {
                steps.setNewest(StepMetricsJson.parse(skippedLine, 0, skippedLine.length));
            } catch (IOException e) {
                otherUnreadable++;
            }
        }
    }

    private void restore(State state) {
        tail.skipTo(state.position());
        otherUnreadable = state.unreadable();
        steps.restore(state.steps());
        validated.restore(state.validated());
    }

    /**
     * Saves the position and state, so that later readers can skip the lines read so far. Only the node that
     * coordinates the run may call this.
     */
    synchronized void saveBookmark() {
        bookmark.saveIfDue(
                tail.position(), () -> new State(tail.position(), unreadable(), steps.state(), validated.state()));
    }

    /** Parses a line only if it will be plotted. Most lines of a long run are not. */
    private void onLine(byte[] bytes, int from, int length) throws IOException {
        if (steps.keepsNext() || StepMetricsJson.mayHaveValidation(bytes, from, length)) {
            skippedLine = null;
            add(StepMetricsJson.parse(bytes, from, length));
        } else {
            skippedLine = Arrays.copyOfRange(bytes, from, from + length);
            steps.skip();
        }
    }

    private void add(StepMetrics metrics) {
        steps.add(metrics);
        if (metrics.validationLoss() != null) {
            validated.add(metrics);
        }
    }

    /**
     * Returns steps 1, 1 + stride, 1 + 2 stride, … and the newest, merged with the validation steps, which are
     * downsampled separately.
     */
    public synchronized List<StepMetrics> points() {
        SortedMap<Long, StepMetrics> points = new TreeMap<>();
        steps.points().forEach(point -> points.put(point.step(), point));
        validated.points().forEach(point -> points.put(point.step(), point));
        return new ArrayList<>(points.values());
    }

    /** The number of lines that were selected for plotting but could not be parsed. */
    public synchronized long unreadable() {
        return tail.unreadableLines() + otherUnreadable;
    }
}
