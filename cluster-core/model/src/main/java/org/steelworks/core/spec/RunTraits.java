package org.steelworks.core.spec;

import java.util.List;

/**
 * What a training run does, as far as that depends on its settings. {@link RunKind} answers the other questions. The
 * traits are derived, and are never sent or stored.
 *
 * @param sequencesPerSample the number of sequences that the model computes for one sample
 * @param rolloutTokens the maximum length of an answer that the run generates while it trains, or 0 for none
 * @param needsReferenceModel whether every worker needs the starting weights at each step, as the reference model
 * @param precomputesReference whether the reference model scores the samples once, while they are encoded
 * @param rewardCommand the reward program and its arguments, or an empty list if the run has none
 * @param hasTeacher whether the run learns the distributions of a frozen teacher
 * @param hasEnvironment whether the run plays episodes against an environment
 * @param rewardNames the named rewards, in the order of their metric sums
 */
public record RunTraits(
        RunKind kind,
        int sequencesPerSample,
        int rolloutTokens,
        boolean needsReferenceModel,
        boolean precomputesReference,
        List<String> rewardCommand,
        boolean hasTeacher,
        boolean hasEnvironment,
        List<String> rewardNames) {

    /** Precedes the name of a named reward in metrics. No other metric begins with it. */
    public static final String NAMED_REWARD_PREFIX = "rewards_";

    public RunTraits {
        rewardNames = List.copyOf(rewardNames);
        rewardCommand = List.copyOf(rewardCommand);
    }

    /** Creates the traits of a run without a teacher, an environment or named rewards. */
    public RunTraits(
            RunKind kind,
            int sequencesPerSample,
            int rolloutTokens,
            boolean needsReferenceModel,
            boolean precomputesReference,
            List<String> rewardCommand) {
        this(
                kind,
                sequencesPerSample,
                rolloutTokens,
                needsReferenceModel,
                precomputesReference,
                rewardCommand,
                false,
                false,
                List.of());
    }

    /** @param objective null for pretraining */
    public static RunTraits of(ObjectiveSpec objective, TrainSpec train) {
        RunTraits plain = withoutTeacher(objective);
        return train.distill()
                .map(distill -> new RunTraits(
                        plain.kind,
                        plain.sequencesPerSample,
                        distill.samplesAnswers() ? distill.newTokens() : 0,
                        false,
                        false,
                        List.of(),
                        true,
                        false,
                        List.of()))
                .orElse(plain);
    }

    /** @param objective null for pretraining */
    static RunTraits withoutTeacher(ObjectiveSpec objective) {
        RunKind kind = RunKind.ofObjective(objective);
        if (!kind.isFineTuning()) {
            return new RunTraits(kind, 1, 0, false, false, List.of());
        }
        int sequences = objective.sequencesPerSample();
        return objective
                .method()
                .match(
                        sft -> new RunTraits(kind, sequences, 0, false, false, List.of()),
                        dpo -> new RunTraits(kind, sequences, 0, !dpo.keepReference(), dpo.keepReference(), List.of()),
                        grpo -> new RunTraits(
                                kind,
                                sequences,
                                grpo.newTokens(),
                                grpo.kl() != 0,
                                false,
                                grpo.command(),
                                false,
                                grpo.feedback().hasEnvironment(),
                                grpo.feedback().weights().stream()
                                        .map(FeedbackSpec.Weight::name)
                                        .toList()));
    }

    /** Returns whether the run generates tokens while it trains. That does not imply {@link RunKind#hasRewards}. */
    public boolean hasRollouts() {
        return rolloutTokens > 0;
    }

    /**
     * Returns whether each step also runs a forward pass of a second model, which is not trained. Code that needs the
     * starting weights for it asks {@link #needsReferenceModel}.
     */
    public boolean hasFrozenModel() {
        return needsReferenceModel || hasTeacher;
    }

    /** Returns whether a program or an environment gives rewards. A wrong result then proves nothing about a device. */
    public boolean hasExternalRewards() {
        return runsRewardProgram() || hasEnvironment;
    }

    /** Returns whether a user's program computes the rewards. Its results may not be repeatable. */
    public boolean runsRewardProgram() {
        return !rewardCommand.isEmpty();
    }
}
