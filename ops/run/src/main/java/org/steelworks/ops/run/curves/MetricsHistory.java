package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.checkpoint.ledger.Bookmark;
import org.steelworks.checkpoint.store.DirectoryStore;

/** Reads a run's {@code metrics.jsonl} and keeps downsampled curves in bounded memory. Thread-safe. */
public final class MetricsHistory {
    private record State(long position, StepDownsampler.State steps, StepDownsampler.State validated) {}

    private final Bookmark bookmark;
    private final MetricsTail tail;
    private final StepDownsampler steps = new StepDownsampler();
    private final StepDownsampler validated = new StepDownsampler();
    /** The offset of the newest line if it may still change, otherwise -1. */
    private long unfinishedLine;

    public MetricsHistory(Path path) {
        this.tail = new MetricsTail(path);
        this.bookmark = new Bookmark(
                new DirectoryStore(path.toAbsolutePath().getParent()),
                "",
                path.getFileName().toString(),
                "curve-lines");
    }

    /**
     * Reads newly appended lines. A missing file counts as empty, and a truncated file is read again from its start.
     */
    public synchronized void refresh() throws IOException {
        if (tail.position() == 0) {
            bookmark.read(State.class).ifPresent(this::restore);
        }
        unfinishedLine = -1;
        tail.readLines(
                () -> {
                    steps.clear();
                    validated.clear();
                },
                this::onLine);
        if (unfinishedLine >= 0) {
            tail.skipTo(unfinishedLine);
        }
    }

    /** A line supersedes the earlier lines of its step and of later steps. */
    private void onLine(String text) throws IOException {
        StepDownsampler.Line line = new StepDownsampler.Line(StepMetricsJson.step(text), text);
        steps.removeFrom(line.step());
        validated.removeFrom(line.step());
        steps.add(line);
        if (text.contains(MetricNames.VALIDATION_PREFIX)) {
            validated.add(line);
        }
        unfinishedLine = MetricsTail.awaitsValidation(text) ? tail.position() : -1;
    }

    private void restore(State state) {
        tail.skipTo(state.position());

        steps.restore(state.steps());
        validated.restore(state.validated());
    }

    /**
     * Saves the position and state, so that later readers can skip the lines read so far. Only the node that
     * coordinates the run may call this.
     */
    synchronized void saveBookmark() {
        bookmark.saveIfDue(tail.position(), () -> new State(tail.position(), steps.state(), validated.state()));
    }

    /**
     * Returns steps 1, 1 + stride, 1 + 2 stride, … and the newest, merged with the validation steps, which are
     * downsampled separately.
     */
    public synchronized List<StepMetrics> points() {
        SortedMap<Long, String> lines = new TreeMap<>();
        steps.points().forEach(line -> lines.put(line.step(), line.text()));
        validated.points().forEach(line -> lines.put(line.step(), line.text()));
        return lines.values().stream()
                .flatMap(line -> StepMetricsJson.tryParse(line).stream())
                .toList();
    }

    /** Returns the newest validated step and the newest step, as far as they exist. */
    public synchronized List<StepMetrics> latest() {
        return Stream.of(validated, steps)
                .flatMap(lines -> Stream.ofNullable(lines.state().last()))
                .flatMap(line -> StepMetricsJson.tryParse(line.text()).stream())
                .toList();
    }
}
