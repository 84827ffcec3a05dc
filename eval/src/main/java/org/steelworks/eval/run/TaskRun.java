package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.score.TaskScore;

/** One task of an evaluation, or one subject of it, ready to be computed sample by sample. Its data were checked. */
interface TaskRun extends AutoCloseable {
    /** Its name in files. */
    String name();

    /** The exam that it is a subject of; empty where it stands for itself. */
    default Optional<ExamPart> part() {
        return Optional.empty();
    }

    /** Samples to evaluate. */
    long samples();

    /** Identifies what the model reads for a sample. */
    String promptHash(long sample) throws IOException;

    /** Starts a sample. {@code done} gets its line with the metrics, at the latest when the queue has finished. */
    void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink done) throws IOException;

    /** The score, given the lines of all samples in order. */
    TaskScore score(List<ObjectNode> samples);

    /** What a user should know about the samples, in one sentence. */
    default Optional<String> note(List<ObjectNode> samples) {
        return Optional.empty();
    }

    /** What result files say of the task's settings. */
    ObjectNode settings();

    @Override
    default void close() {}
}
