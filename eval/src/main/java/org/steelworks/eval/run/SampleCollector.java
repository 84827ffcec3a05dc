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
    private final long total;
    private long done;

    SampleCollector(List<TaskRun> runs, SampleJournal journal, EvalListener listener, BooleanSupplier cancelled) {
        this.runs = runs;
        this.journal = journal;
        this.listener = listener;
        this.cancelled = cancelled;
        this.total = runs.stream().mapToLong(TaskRun::samples).sum();
    }

    /** Returns each task's per-sample result records, in dataset order. */
    Map<TaskRun, List<ObjectNode>> collect(GenerationQueue queue) throws IOException {
        Map<TaskRun, List<ObjectNode>> samples = new LinkedHashMap<>();
        try {
            for (TaskRun run : runs) {
                ObjectNode[] lines = new ObjectNode[Math.toIntExact(run.samples())];
                samples.put(run, Arrays.asList(lines));
                for (int sample = 0; sample < lines.length; sample++) {
                    start(run, sample, lines, queue);
                    queue.awaitFreeRow();
                }
            }
            queue.finish();
        } catch (ComputeCancelled e) {
            throw new EvalStopped(done, total);
        }
        return samples;
    }

    private void start(TaskRun run, int sample, ObjectNode[] lines, GenerationQueue queue) throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new EvalStopped(done, total);
        }
        SampleSink keep = line -> {
            lines[sample] = line;
            listener.progress(run.name(), ++done, total);
        };
        Optional<ObjectNode> recorded = journal.find(run.name(), sample, run.promptHash(sample));
        if (recorded.isPresent()) {
            keep.accept(recorded.get());
            return;
        }
        run.start(sample, queue, cancelled, line -> {
            journal.add(run.name(), line);
            keep.accept(line);
        });
    }
}
