package org.steelworks.core.spec;

import java.util.List;

/**
 * The settings with which a run learns the next-token distributions of a frozen teacher. The loss of a trained token is
 * {@code (1 - weight) * cross-entropy + weight * divergence}.
 *
 * @param teacher the teacher's architecture
 * @param beta selects the generalized Jensen-Shannon divergence: 0 is the forward KL, and 1 the reverse KL
 * @param temperature divides the logits of both models in the divergence, and the student's when it samples
 * @param onPolicy the fraction of the examples whose last answer the student samples itself
 * @param newTokens the maximum length of a sampled answer
 * @param stopIds the tokens that end a sampled answer
 */
public record DistillSpec(
        ModelSpec teacher,
        double weight,
        double beta,
        double temperature,
        double onPolicy,
        int newTokens,
        List<Integer> stopIds) {
    public DistillSpec {
        stopIds = List.copyOf(stopIds);
    }

    public boolean samplesAnswers() {
        return onPolicy > 0;
    }
}
