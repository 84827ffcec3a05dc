package org.steelworks.core.spec;

import java.util.List;
import java.util.function.Function;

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
     * Learning from pairs.
     *
     * @param beta how dear it is to leave the reference
     * @param labelSmoothing chance that a pair is the wrong way round
     * @param lengthNormalized whether log-probabilities are means over tokens, not sums
     * @param sftWeight weight of the chosen answer's own loss
     * @param reference model that the log-probabilities are compared with; empty: the start
     * @param keepReference whether its values are computed once and kept beside the samples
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

    /** Over what the objective of answers is a mean. */
    public enum Mean implements Keyed {
        TOKEN,
        SEQUENCE,
        CONSTANT
    }

    /**
     * Learning from rewards for answers that the model writes.
     *
     * @param completions answers to each prompt
     * @param promptTokens longest prompt
     * @param newTokens longest answer
     * @param clip how far the ratio of probabilities may move
     * @param kl weight of the distance from the start
     * @param entropy weight of the entropy
     * @param scaled whether advantages are divided by the deviation of their group
     * @param reward name of a built-in rule; empty where {@code command} gives rewards
     * @param command program that gives rewards, with its arguments
     * @param seesAll whether the rule is given prompt and answer, as the original does, not the answer alone
     * @param confined whether {@code command} runs without the node's tokens; it is no part of the recipe or its digest
     * @param listedEnds the end tokens of the starting model's generation settings that its tokenizer does not name. A run
     *     records them when it starts
     */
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
            List<Integer> listedEnds)
            implements Method {
        /** Built-in rewards. */
        public static final List<String> REWARDS = List.of("gsm8k", "choice_zh", "choice_en");

        public Grpo {
            command = List.copyOf(command);
            listedEnds = List.copyOf(listedEnds);
        }

        /** The settings of a recipe, before the starting model is read. */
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
                    List.of());
        }

        @Override
        public <T> T match(Function<Sft, T> sft, Function<Dpo, T> dpo, Function<Grpo, T> grpo) {
            return grpo.apply(this);
        }

        private Grpo with(boolean isConfined, List<Integer> ends) {
            return new Grpo(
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
                    isConfined,
                    ends);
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

    /** Rows that the model reads for each sample: a pair has two, a prompt as many as answers. */
    public int rows() {
        return method.match(sft -> 1, dpo -> 2, Grpo::completions);
    }

    /** Whether every worker needs the weights that the run began with, at each step. */
    public boolean needsStart() {
        return method.match(sft -> false, dpo -> !dpo.keepReference, grpo -> grpo.kl != 0);
    }

    /** The same for a job of a token below the role admin. */
    ObjectiveSpec asConfined() {
        return method instanceof Grpo grpo ? new ObjectiveSpec(sampleLength, grpo.with(true, grpo.listedEnds)) : this;
    }

    ObjectiveSpec withListedEnds(List<Integer> ends) {
        return method instanceof Grpo grpo ? new ObjectiveSpec(sampleLength, grpo.with(grpo.confined, ends)) : this;
    }

    /** The same for samples of another length. */
    public ObjectiveSpec withSampleLength(int numbers) {
        return new ObjectiveSpec(numbers, method);
    }
}
