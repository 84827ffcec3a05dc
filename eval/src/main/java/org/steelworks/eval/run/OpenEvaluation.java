package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;

/**
 * A loaded evaluation whose samples can be computed in any order. The caller distributes the samples among processes
 * and records them in a {@link org.steelworks.eval.journal.SampleJournal}. Not thread-safe.
 */
public final class OpenEvaluation {
    private final String identity;
    private final GenerationQueue queue;
    private final Map<String, String> deviceProperties;
    private final Map<String, TaskRun> runs = new LinkedHashMap<>();

    /** Works with an evaluation while its model is loaded. */
    @FunctionalInterface
    public interface Work {
        void run(OpenEvaluation evaluation) throws IOException;
    }

    OpenEvaluation(String identity, LanguageModel model, List<TaskRun> tasks, GenerationQueue queue) {
        this.queue = queue;
        this.identity = identity;
        this.deviceProperties = model.deviceProperties();
        tasks.forEach(task -> runs.put(task.name(), task));
    }

    /** The digest of the model and settings, used as the journal's name. */
    public String identity() {
        return identity;
    }

    /** The properties of the device that results also depend on, such as the library build and CPU model. */
    public Map<String, String> deviceProperties() {
        return deviceProperties;
    }

    /** How many samples each task or subject has, in the order of the results. */
    public Map<String, Long> sampleCounts() {
        Map<String, Long> sampleCounts = new LinkedHashMap<>();
        runs.forEach((name, run) -> sampleCounts.put(name, run.samples()));
        return sampleCounts;
    }

    /** The batch size of each task that generates several answers at once. */
    public Map<String, Integer> batchSizes() {
        Map<String, Integer> batchSizes = new LinkedHashMap<>();
        runs.forEach((name, run) -> {
            if (queue.batchSize() > 1 && !(run instanceof LikelihoodRun)) {
                batchSizes.put(name, queue.batchSize());
            }
        });
        return batchSizes;
    }

    /**
     * Computes the samples from {@code from} (inclusive) to {@code to} (exclusive). {@code consumer} receives their lines
     * and indices in order.
     */
    public void compute(String task, long from, long to, ObjLongConsumer<ObjectNode> consumer) throws IOException {
        Map<Long, ObjectNode> outOfOrder = new HashMap<>();
        AtomicLong next = new AtomicLong(from);
        for (long sample = from; sample < to; sample++) {
            long number = sample;
            runs.get(task).start(number, queue, () -> false, line -> {
                outOfOrder.put(number, line);
                while (outOfOrder.containsKey(next.get())) {
                    long index = next.getAndIncrement();
                    consumer.accept(outOfOrder.remove(index), index);
                }
            });
            queue.awaitFreeSlot();
        }
        runs.get(task).finish(queue);
        queue.finish();
    }
}
