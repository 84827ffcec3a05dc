package org.steelworks.ops.transfer.track;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.steelworks.ops.remote.mlflow.MlflowClient;
import org.steelworks.ops.remote.mlflow.MlflowRun;
import org.steelworks.ops.run.curves.MetricsTail;
import org.steelworks.ops.run.curves.StepMetrics;

/**
 * Sends the values of {@code metrics.jsonl} that an MLflow run lacks. The position comes from the server, so it is right
 * after a crash, a failover or a lost response.
 *
 * <p>A timestamp is the previous step's plus the step's duration. If the server stores a request after it has timed out,
 * the repeated points are therefore identical, and MLflow's database keeps them once.
 */
final class MetricUpload {
    /** Every line has this metric, so its latest point is the server's position. */
    private static final String POSITION = "tokens_total";

    private final MlflowClient client;
    private final String runId;
    private final Map<String, MlflowRun.Point> latest;
    private final List<MlflowRun.Point> batch = new ArrayList<>();
    private long step;
    private long timestamp;

    MetricUpload(MlflowClient client, MlflowRun run, long startMs) {
        this.client = client;
        this.runId = run.id();
        this.latest = new HashMap<>(run.latest());
        MlflowRun.Point position = latest.get(POSITION);
        this.step = position == null ? 0 : position.step();
        this.timestamp = position == null ? startMs : position.timestamp();
    }

    /** @param progress receives the server's last step after each request */
    void send(Path file, LongConsumer progress) throws IOException {
        // A resume may fill in the validation of the last line. Later lines wait for the next upload, which rereads it.
        long end = Files.exists(file) ? Files.size(file) : 0;
        MetricsTail tail = new MetricsTail(file);
        tail.skipTowards(step);
        tail.read(() -> {}, line -> {
            if (line.step() >= step && tail.position() < end) {
                if (batch.size() + line.values().size() > MlflowClient.MAX_POINTS) {
                    flush(progress);
                }
                add(line);
            }
        });
        flush(progress);
    }

    private void add(StepMetrics line) {
        if (line.step() > step) {
            step = line.step();
            timestamp += Math.round(1000 * line.values().getOrDefault("seconds", 0.0));
        }
        for (StepMetrics metrics : line.byStep()) {
            metrics.values().forEach((key, value) -> {
                if (Double.isFinite(value)
                        && (!latest.containsKey(key) || latest.get(key).step() < metrics.step())) {
                    MlflowRun.Point point = new MlflowRun.Point(key, value, timestamp, metrics.step());
                    latest.put(key, point);
                    batch.add(point);
                }
            });
        }
    }

    private void flush(LongConsumer progress) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the upload was stopped");
        }
        client.logMetrics(runId, batch);
        batch.clear();
        progress.accept(step);
    }
}
