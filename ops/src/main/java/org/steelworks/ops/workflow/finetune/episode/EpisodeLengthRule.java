package org.steelworks.ops.workflow.finetune.episode;

import org.steelworks.ops.run.report.HeldOutEpisodes;

/** Chooses the token limits of a run's episodes from real prompts and from the starting model's episodes. */
public final class EpisodeLengthRule {
    /** The limit of the starting model's episodes, unless it has many turns. */
    private static final int TRIAL_TOKENS = 1024;

    private static final int TRIAL_TOKENS_PER_TURN = 128;
    private static final int SPARE_TOKENS = 16;

    private EpisodeLengthRule() {}

    /** A longer prompt fails the run, so the limit has a wide margin. It takes at most half of the remaining context. */
    public static int promptTokens(int longestSeen, int contextLength) {
        return longestSeen + Math.min(longestSeen / 2 + SPARE_TOKENS, (contextLength - longestSeen) / 2);
    }

    /** Returns the limit for episodes of unknown length. */
    public static int trialTokens(int turns, int availableTokens) {
        return (int) Math.min(availableTokens, Math.max(TRIAL_TOKENS, (long) TRIAL_TOKENS_PER_TURN * turns));
    }

    /**
     * Returns the limit after the prompt. It has room for all turns, because the starting model may give up early. It never
     * exceeds the limit of the trial.
     */
    public static int newTokens(HeldOutEpisodes trial, int turns) {
        int longest = trial.episodes().stream()
                .mapToInt(HeldOutEpisodes.Played::tokens)
                .max()
                .orElse(0);
        return (int) Math.min(
                trial.newTokens(), Math.ceil(1.25 * Math.max(longest, tokensOfAllTurns(trial, turns))) + SPARE_TOKENS);
    }

    /** Returns the length after the prompt for a step's time. Training lengthens episodes, so it counts all turns. */
    public static int typicalTokens(HeldOutEpisodes trial, int turns) {
        return (int) Math.min(trial.newTokens(), Math.ceil(tokensOfAllTurns(trial, turns)));
    }

    private static double tokensOfAllTurns(HeldOutEpisodes trial, int turns) {
        double sampled = 0;
        double replied = 0;
        double allTurns = 0;

        for (HeldOutEpisodes.Played played : trial.episodes()) {
            sampled += played.sampledTokens();
            replied += played.tokens() - played.sampledTokens();
            allTurns += played.turns();
        }
        double turn = sampled / allTurns;
        double replies = allTurns - trial.episodes().size();
        double reply = replies == 0 ? turn : replied / replies;
        return turns * turn + (turns - 1) * reply;
    }
}
