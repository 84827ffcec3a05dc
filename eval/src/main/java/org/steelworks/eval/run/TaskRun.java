package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.score.TaskScore;

/** One task or subject of an evaluation, with validated data, ready to be computed sample by sample. */
interface TaskRun extends AutoCloseable {
    /** The task's name in result files. */
    String name();

    /** The benchmark and subject of this task, or empty for a standalone task. */
    default Optional<BenchmarkSubject> benchmarkSubject() {
        return Optional.empty();
    }

    /** The number of samples to evaluate. */
    long samples();

    /** A hash of the model's input for a sample. */
    String promptHash(long sample) throws IOException;

    /**
     * Starts evaluating a sample. {@code sink} receives the result record, including its metrics, by the time the queue
     * has finished.
     */
    void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink) throws IOException;

    /** Called after the task's last sample was started. It completes those that the task has held back. */
    default void finish(GenerationQueue queue) throws IOException {}

    /** Aggregates the ordered result records of all samples into the task's score. */
    TaskScore score(List<ObjectNode> samples);

    /** An optional note about the samples for the user. */
    default Optional<String> note(List<ObjectNode> samples) {
        return Optional.empty();
    }

    /** The task's settings for the results file. */
    ObjectNode settings();

    @Override
    default void close() {}
}
