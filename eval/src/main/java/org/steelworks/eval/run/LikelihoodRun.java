package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;

/** A task that scores given text, one sample at a time, and generates nothing. */
interface LikelihoodRun extends TaskRun {
    /** Computes a sample and returns its line for the samples file, including the metrics. */
    ObjectNode compute(long sample, BooleanSupplier cancelled) throws IOException;

    @Override
    default void start(long sample, GenerationQueue queue, BooleanSupplier cancelled, SampleSink sink)
            throws IOException {
        // Generations from an earlier task may still hold device memory.
        queue.finish();
        sink.accept(compute(sample, cancelled));
    }

    /** Warns if the model sees the tokens that it is asked to predict. */
    static Optional<String> lookaheadWarning(String task, LanguageModel model) {
        FeedForwardSpec layer = model.spec().feedForward();
        return layer.mixesPositions()
                ? Optional.of("warning: the model's " + layer.kind().key() + " layers see later tokens, so " + task
                        + " may look too good. Compare it only with models of the same variant")
                : Optional.empty();
    }
}
