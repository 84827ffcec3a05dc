package org.steelworks.ops.run.curves;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Reads every line of {@code metrics.jsonl} that no rollback has superseded, in bounded memory. Blocks on disk I/O. */
public final class MetricsInForce {
    private final Rewinds rewinds = new Rewinds();
    private final Path file;
    private final long afterStep;
    private final long end;
    private long position;
    private long previousStep = -1;

    /** Scans the file once. Lines that are appended later are left out. */
    public MetricsInForce(Path file, long afterStep) throws IOException {
        this.file = file;
        this.afterStep = afterStep;
        MetricsTail tail = new MetricsTail(file);
        tail.skipTowards(afterStep);
        position = tail.position();
        tail.readLines(() -> {}, line -> note(StepMetricsJson.step(line), tail.position()));
        end = tail.position();
    }

    private void note(long step, long offset) {
        if (step <= previousStep) {
            rewinds.add(offset, step);
        }
        previousStep = step;
    }

    /** Returns the steps in order. Call it once, and close the stream. */
    public Stream<StepMetrics> steps() throws IOException {
        if (position == end) {
            return Stream.empty();
        }
        BufferedReader reader = new BufferedReader(
                Channels.newReader(FileChannel.open(file).position(position), StandardCharsets.ISO_8859_1));
        return reader.lines()
                .takeWhile(line -> position < end)
                .flatMap(this::inForce)
                .onClose(() -> {
                    try {
                        reader.close();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    private Stream<StepMetrics> inForce(String line) {
        long offset = position;
        position += line.length() + 1;
        return StepMetricsJson.tryParse(line)
                .filter(step -> step.step() > afterStep && rewinds.isInForce(offset, step.step()))
                .stream();
    }
}
