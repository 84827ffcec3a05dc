package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.journal.SampleJournal;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * Evaluates the samples that are not yet in the resume journal, and appends each result to it on completion. A batch
 * can span several tasks.
 */
final class SampleCollector {
    private final List<TaskRun> runs;
    private final SampleJournal journal;
    private final EvalListener listener;
    private final BooleanSupplier cancelled;
    private final long totalSamples;
    private long completedSamples;

    SampleCollector(List<TaskRun> runs, SampleJournal journal, EvalListener listener, BooleanSupplier cancelled) {
        this.runs = runs;
        this.journal = journal;
        this.listener = listener;
        this.cancelled = cancelled;
        this.totalSamples = runs.stream().mapToLong(TaskRun::samples).sum();
    }

    /** Returns each task's per-sample result records, in dataset order. */
    Map<TaskRun, List<ObjectNode>> collect(GenerationQueue queue) throws IOException {
        Map<TaskRun, List<ObjectNode>> samples = new LinkedHashMap<>();
        try {
            for (TaskRun run : runs) {
                ObjectNode[] results = new ObjectNode[Math.toIntExact(run.samples())];
                samples.put(run, Arrays.asList(results));
                for (int sampleIndex = 0; sampleIndex < results.length; sampleIndex++) {
                    start(run, sampleIndex, results, queue);
                    queue.awaitFreeSlot();
                }
                run.finish(queue);
            }
            queue.finish();
        } catch (ComputeCancelled e) {
            throw new EvalStopped(completedSamples, totalSamples);
        }
        return samples;
    }

    private void start(TaskRun run, int sampleIndex, ObjectNode[] results, GenerationQueue queue) throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new EvalStopped(completedSamples, totalSamples);
        }
        SampleSink storeResult = line -> {
            results[sampleIndex] = line;
            listener.progress(run.name(), ++completedSamples, totalSamples);
        };
        Optional<ObjectNode> recorded = journal.find(run.name(), sampleIndex, run.promptHash(sampleIndex));
        if (recorded.isPresent()) {
            storeResult.accept(recorded.get());
            return;
        }
        run.start(sampleIndex, queue, cancelled, line -> {
            journal.add(run.name(), line);
            storeResult.accept(line);
        });
    }
}
