package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.ledger.StepRecord;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.gpu.objective.ObjectiveMetrics;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetricsJson;
import org.steelworks.ops.run.folder.RunFolder;

/** Formats the lines of a run's files: ledger records and metrics from decisions, and events from notices. */
final class StepLines {
    private final RunFolder folder;
    private final double stepFlops;

    StepLines(RunFolder folder) {
        this.folder = folder;
        int length = folder.sequenceLength();
        double teacherFlops = folder.teacher() == null ? 0 : FlopCount.ofForward(folder.teacher(), length);
        this.stepFlops = folder.feed().globalBatch() * (FlopCount.ofSequence(folder.model(), length) + teacherFlops);
    }

    StepRecord record(Decision decision) {
        return StepRecords.of(decision, folder.feed(), folder.traits());
    }

    /**
     * Builds a line of {@code metrics.jsonl}.
     *
     * <ul>
     *   <li>Unknown and non-finite values are null.
     *   <li>A validation result appears only if the weights after the step, or before the first step, were validated.
     *   <li>{@code data_wait}, in seconds, appears only if the step waited for data.
     *   <li>{@code mfu} is the step's {@link FlopCount} divided by its wall time and the devices' peak FLOP/s.
     *   <li>The load on the GPUs appears only if it is known.
     *   <li>After the first chapter, lines include {@code chapter}. A chapter's first line lists the earlier steps that
     *       it {@code supersedes}.
     * </ul>
     *
     * @param supersededTo the last step among the earlier lines that the chapter supersedes, or 0 for none
     */
    ObjectNode metrics(RecordFiles.PendingStep step, Chapter chapter, long supersededTo) {
        Decision decision = step.decision();
        double seconds = step.seconds();
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("step", decision.step());
        put(line, "loss", decision.loss());
        put(line, "grad_norm", decision.gradNorm());
        ObjectiveMetrics.of(folder.traits(), decision.figures()).forEach((name, value) -> put(line, name, value));
        put(line, "lr", decision.learningRate());
        line.put("tokens", folder.tokensPerStep());
        line.put("tokens_total", folder.tokensPerStep() * decision.step());
        put(line, "seconds", seconds);
        put(line, "tokens_per_second", tokensPerSecond(seconds));
        put(line, "mfu", stepFlops / seconds / (step.peakFlops() * step.workers()));
        line.put("workers", step.workers()).put("generation", step.generation());
        putIfKnown(line, MetricNames.GPU_UTILIZATION, step.gpus().utilization());
        putIfKnown(line, MetricNames.GPU_MEMORY, step.gpus().memoryGib());
        boolean reportsReward = folder.traits().kind().hasRewards();
        if (decision.validationLoss() != null) {
            put(
                    line,
                    reportsReward ? StepMetricsJson.VALIDATION_REWARD : StepMetricsJson.VALIDATION_LOSS,
                    decision.validationLoss());
        }
        if (decision.validationLossBefore() != null) {
            put(
                    line,
                    reportsReward ? StepMetricsJson.VALIDATION_REWARD_BEFORE : StepMetricsJson.VALIDATION_LOSS_BEFORE,
                    decision.validationLossBefore());
        }
        if (step.step().blocksWaitNs() > 0) {
            put(line, "data_wait", step.step().dataWaitSeconds());
        }
        if (chapter.number() > 1) {
            line.put(JsonLinesFile.CHAPTER, chapter.number());
        }
        if (supersededTo > chapter.step()) {
            line.putObject("supersedes").put("from", chapter.step() + 1).put("to", supersededTo);
        }
        return line;
    }

    double tokensPerSecond(double seconds) {
        return folder.tokensPerStep() / seconds;
    }

    static ObjectNode event(Instant time, RunNotice notice) {
        ObjectNode line = EventFile.line(
                time, notice.type().key(), notice.generation(), notice.worker(), notice.step(), notice.cause());
        if (notice.type() == RunNotice.Type.RECOVERED) {
            put(line, "recovery_seconds", notice.recoverySeconds());
        }
        return line;
    }

    private static void putIfKnown(ObjectNode line, String key, double value) {
        if (!Double.isNaN(value)) {
            line.put(key, value);
        }
    }

    private static void put(ObjectNode line, String key, double value) {
        if (Double.isFinite(value)) {
            line.put(key, value);
        } else {
            line.putNull(key);
        }
    }
}
