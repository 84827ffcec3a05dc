package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.reason.Reason;

/**
 * Applies the {@link RewardSignalRule} to the end of a run's {@code metrics.jsonl}, so that steps before a restart count
 * too. Blocks on disk I/O, and is not thread-safe.
 */
public final class RewardSignal {
    private static final Logger LOG = LoggerFactory.getLogger(RewardSignal.class);

    private final Path metrics;
    private final long lastStep;
    private long warnedStep;

    /** @param lastStep the step at which the run ends */
    public RewardSignal(Path dir, long lastStep) {
        this.metrics = dir.resolve("metrics.jsonl");
        this.lastStep = lastStep;
    }

    /** Returns the warning that applies after a step, or an empty reason. */
    public Reason warning(long step) {
        try (Stream<StepMetrics> steps = new MetricsInForce(metrics, step - RewardSignalRule.WINDOW_STEPS).steps()) {
            return RewardSignalRule.check(
                    steps.takeWhile(line -> line.step() <= step).toList(), step == lastStep);
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("{} cannot be read, so the reward signal is not checked: {}", metrics, e.getMessage());
            return Reason.NONE;
        }
    }

    /** Like {@link #warning}, but repeats the warning only at growing intervals. */
    public Reason dueWarning(long step) {
        Reason warning = RewardSignalRule.mayWarn(step, warnedStep) ? warning(step) : Reason.NONE;
        if (!warning.isEmpty()) {
            warnedStep = step;
        }
        return warning;
    }
}
