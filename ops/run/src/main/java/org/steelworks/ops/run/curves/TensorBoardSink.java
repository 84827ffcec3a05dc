package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes each step to TensorBoard's event files once. The files are its only stored position. A new chapter gets a new
 * file, which first tells TensorBoard to discard the superseded steps.
 */
final class TensorBoardSink implements MetricSink {
    /** Other metrics are tagged with their names. */
    private static final Map<String, String> TAGS = Map.of(
            MetricNames.LOSS,
            "loss_metrics/global_avg_loss",
            MetricNames.TOKENS_PER_SECOND,
            "throughput(tps)",
            "seconds",
            "time_metrics/end_to_end(s)",
            StepMetricsJson.VALIDATION_LOSS,
            "validation_metrics/loss",
            StepMetricsJson.VALIDATION_REWARD,
            "validation_metrics/reward",
            "workers",
            "cluster/workers",
            "generation",
            "cluster/generation");

    private final MetricsTail tail;
    private final Path folder;
    private final String host;
    private final Clock clock;
    private TensorBoardSteps.Position written;
    private TensorBoardFile file;
    private long fileChapter;

    TensorBoardSink(Path metrics, Path folder, String host, Clock clock) {
        this.tail = MetricsTail.ofFinalLines(metrics);
        this.folder = folder;
        this.host = host;
        this.clock = clock;
    }

    @Override
    public void update() throws IOException {
        if (written == null) {
            written = TensorBoardSteps.last(folder);
            tail.skipMost(written::includes);
        }
        tail.read(() -> {}, step -> {
            try {
                write(step);
            } catch (IOException e) {
                throw new IOException("the event file in " + folder + " cannot be written: " + e, e);
            }
        });
    }

    private void write(StepMetrics step) throws IOException {
        if (written.includes(step)) {
            return;
        }
        if (file == null || fileChapter != step.chapter()) {
            closeFile();
            file = TensorBoardFile.create(folder, host + TensorBoardSteps.chapterSuffix(step.chapter()), clock);
            fileChapter = step.chapter();
        }
        List<StepMetrics> points = step.byStep();
        if (step.chapter() > written.chapter()) {
            file.discardFrom(points.get(0).step());
        }
        for (StepMetrics point : points) {
            file.writeScalars(point.step(), scalars(point));
        }
        written = new TensorBoardSteps.Position(step.chapter(), step.step());
    }

    private static Map<String, Double> scalars(StepMetrics step) {
        Map<String, Double> scalars = new LinkedHashMap<>();
        step.values().forEach((name, value) -> scalars.put(TAGS.getOrDefault(name, name), value));
        Double mfu = scalars.remove("mfu");
        if (mfu != null && !mfu.isNaN()) {
            scalars.put("mfu(%)", mfu * 100);
        }
        if (step.has(StepMetricsJson.VALIDATION_LOSS)) {
            scalars.put("validation_metrics/perplexity", Math.exp(step.value(StepMetricsJson.VALIDATION_LOSS)));
        }
        return scalars;
    }

    @Override
    public void finish() throws IOException {
        try {
            update();
        } finally {
            closeFile();
        }
    }

    private void closeFile() throws IOException {
        TensorBoardFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
