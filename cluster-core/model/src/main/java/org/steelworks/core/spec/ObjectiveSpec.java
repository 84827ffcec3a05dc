package org.steelworks.core.spec;

import java.util.List;

/**
 * What a fine-tuning run makes of its samples.
 *
 * @param kind SFT, DPO or GRPO
 * @param sampleLength numbers of one sample: a row of marked tokens, two of them for a pair, a prompt with what its reward needs
 * @param dpo null for other kinds
 * @param grpo null for other kinds
 */
public record ObjectiveSpec(RunKind kind, int sampleLength, Dpo dpo, Grpo grpo) {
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
            boolean keepReference) {}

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
            List<Integer> listedEnds) {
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

    /** Rows that the model reads for each sample: a pair has two, a prompt as many as answers. */
    public int rows() {
        return grpo != null ? grpo.completions : dpo != null ? 2 : 1;
    }

    /** Whether every worker needs the weights that the run began with, at each step. */
    public boolean needsStart() {
        return (grpo != null && grpo.kl != 0) || (dpo != null && !dpo.keepReference);
    }

    /** The same for a job of a token below the role admin. */
    ObjectiveSpec asConfined() {
        return new ObjectiveSpec(kind, sampleLength, dpo, grpo == null ? null : grpo.with(true, grpo.listedEnds));
    }

    ObjectiveSpec withListedEnds(List<Integer> ends) {
        return new ObjectiveSpec(kind, sampleLength, dpo, grpo == null ? null : grpo.with(grpo.confined, ends));
    }

    /** The same for samples of another length. */
    public ObjectiveSpec withSampleLength(int numbers) {
        return new ObjectiveSpec(kind, numbers, dpo, grpo);
    }
}
