package org.steelworks.core.spec;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The objective of a fine-tuning run.
 *
 * @param sampleLength the number of integers in one encoded sample: a row of marked tokens, two rows for a pair, or a
 *     prompt with the inputs of its reward
 */
public record ObjectiveSpec(int sampleLength, Method method) {
    /** A training method and its hyperparameters. */
    public sealed interface Method {
        /** An exhaustive switch. A new method adds a parameter, so the compiler finds every caller. */
        <T> T match(Function<Sft, T> sft, Function<Dpo, T> dpo, Function<Grpo, T> grpo);
    }

    /** Supervised fine-tuning, which has no hyperparameters of its own. */
    public record Sft() implements Method {
        @Override
        public <T> T match(Function<Sft, T> sft, Function<Dpo, T> dpo, Function<Grpo, T> grpo) {
            return sft.apply(this);
        }
    }

    /**
     * The settings of direct preference optimization.
     *
     * @param beta the strength of the penalty for deviating from the reference model
     * @param labelSmoothing the assumed probability that a preference label is flipped
     * @param lengthNormalized whether log-probabilities are averaged over tokens instead of summed
     * @param sftWeight the weight of the SFT loss on the chosen response
     * @param reference the reference model, or empty for the starting model
     * @param keepReference whether reference log-probabilities are precomputed and stored with the samples
     */
    public record Dpo(
            double beta,
            double labelSmoothing,
            boolean lengthNormalized,
            double sftWeight,
            String reference,
            boolean keepReference)
            implements Method {
        @Override
        public <T> T match(Function<Sft, T> sft, Function<Dpo, T> dpo, Function<Grpo, T> grpo) {
            return dpo.apply(this);
        }
    }

    /** How the GRPO loss is normalised. */
    public enum Mean implements Keyed {
        TOKEN,
        SEQUENCE,
        CONSTANT
    }

    /**
     * The settings of GRPO, which trains on rewards for the model's own completions.
     *
     * @param completions the number of completions per prompt
     * @param promptTokens the maximum prompt length
     * @param newTokens the maximum completion length
     * @param clip the clipping range of the probability ratio
     * @param kl the weight of the KL penalty against the starting model
     * @param entropy the weight of the entropy term
     * @param scaled whether advantages are divided by their group's standard deviation
     * @param reward the name of a built-in reward, or empty if {@code command} or an environment computes rewards
     * @param command the reward program and its arguments
     * @param seesAll whether the reward function receives the prompt as well as the completion, as in Steel-LLM
     * @param confined whether {@code command} runs without the node's access tokens; not part of the recipe or its
     *     digest
     * @param listedEnds the EOS tokens that the starting model's generation config lists but its tokenizer does not. A
     *     run records them when it starts
     */
    @RecordBuilder
    public record Grpo(
            int completions,
            int promptTokens,
            int newTokens,
            double temperature,
            double topP,
            double clip,
            double kl,
            double entropy,
            boolean scaled,
            Mean mean,
            String reward,
            List<String> command,
            boolean seesAll,
            boolean confined,
            List<Integer> listedEnds,
            FeedbackSpec feedback)
            implements Method, ObjectiveSpecGrpoBuilder.With {
        /** Built-in rewards. */
        public static final List<String> REWARDS = List.of("gsm8k", "choice_zh", "choice_en");

        public Grpo {
            command = List.copyOf(command);
            listedEnds = List.copyOf(listedEnds);
        }

        /** Creates the settings without extra EOS tokens, which are unknown until the starting model is read. */
        public Grpo(
                int completions,
                int promptTokens,
                int newTokens,
                double temperature,
                double topP,
                double clip,
                double kl,
                double entropy,
                boolean scaled,
                Mean mean,
                String reward,
                List<String> command,
                boolean seesAll,
                boolean confined) {
            this(
                    completions,
                    promptTokens,
                    newTokens,
                    temperature,
                    topP,
                    clip,
                    kl,
                    entropy,
                    scaled,
                    mean,
                    reward,
                    command,
                    seesAll,
                    confined,
                    List.of(),
                    FeedbackSpec.PLAIN);
        }

        @Override
        public <T> T match(Function<Sft, T> sft, Function<Dpo, T> dpo, Function<Grpo, T> grpo) {
            return grpo.apply(this);
        }
    }

    public RunKind kind() {
        return method.match(sft -> RunKind.SFT, dpo -> RunKind.DPO, grpo -> RunKind.GRPO);
    }

    /** Returns the hyperparameters of an objective that the caller knows to be DPO. */
    public Dpo dpo() {
        return (Dpo) method;
    }

    /** Returns the hyperparameters of an objective that the caller knows to be GRPO. */
    public Grpo grpo() {
        return (Grpo) method;
    }

    /** Returns the number of sequences per sample: one for SFT, two for DPO, and one per completion for GRPO. */
    public int sequencesPerSample() {
        return method.match(sft -> 1, dpo -> 2, Grpo::completions);
    }

    /** Returns the reference model that the recipe names, or an empty string if it names none. */
    public String namedReference() {
        return method.match(sft -> "", Dpo::reference, grpo -> "");
    }

    /** Returns a copy whose reward command is confined, for a job submitted without the admin role. */
    ObjectiveSpec asConfined() {
        return mapGrpo(grpo -> grpo.withConfined(true));
    }

    ObjectiveSpec withExtraEosTokenIds(List<Integer> eosTokenIds) {
        return mapGrpo(grpo -> grpo.withListedEnds(eosTokenIds));
    }

    /** Returns a copy with changed settings of GRPO. Any other objective stays as it is. */
    public ObjectiveSpec mapGrpo(UnaryOperator<Grpo> change) {
        return method.match(sft -> this, dpo -> this, grpo -> new ObjectiveSpec(sampleLength, change.apply(grpo)));
    }

    public ObjectiveSpec withSampleLength(int length) {
        return new ObjectiveSpec(length, method);
    }
}
