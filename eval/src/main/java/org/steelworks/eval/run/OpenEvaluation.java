package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.eval.inference.LanguageModel;

/**
 * An evaluation whose samples are computed in any order, for whoever shares them out among processes and keeps them in a
 * {@link org.steelworks.eval.journal.SampleJournal}. Not thread-safe.
 */
public final class OpenEvaluation {
    private final String identity;
    private final Map<String, String> facts;
    private final Map<String, TaskRun> runs = new LinkedHashMap<>();

    /** Works with an evaluation while its model is loaded. */
    @FunctionalInterface
    public interface Work {
        void with(OpenEvaluation evaluation) throws IOException;
    }

    OpenEvaluation(String identity, LanguageModel model, List<TaskRun> tasks) {
        this.identity = identity;
        this.facts = model.deviceFacts();
        tasks.forEach(task -> runs.put(task.name(), task));
    }

    /** Names the journal of its samples: a digest of model and settings. */
    public String identity() {
        return identity;
    }

    /** What the numbers depend on besides, by name: library build, processor and the like. */
    public Map<String, String> deviceFacts() {
        return facts;
    }

    /** How many samples each task or subject has, in the order of the results. */
    public Map<String, Long> samples() {
        Map<String, Long> samples = new LinkedHashMap<>();
        runs.forEach((name, run) -> samples.put(name, run.samples()));
        return samples;
    }

    /** Computes a sample: the line of the samples file. */
    public ObjectNode compute(String task, long sample) throws IOException {
        return runs.get(task).compute(sample, () -> false);
    }
}
