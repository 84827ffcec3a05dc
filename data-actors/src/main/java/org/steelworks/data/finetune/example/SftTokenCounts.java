package org.steelworks.data.finetune.example;

import org.steelworks.core.example.MarkedToken;

/** Counts the tokens that SFT computes for a sample of examples, for time estimates. */
public final class SftTokenCounts {
    private int[] first;
    private int sharedPrefix;
    private long examples;
    private long tokens;
    private long inputs;
    private long targets;

    /** Adds an example of {@link MarkedToken}s. */
    public void add(int[] example) {
        if (first == null) {
            first = example;
            sharedPrefix = example.length;
        }
        int shared = 0;
        while (shared < Math.min(sharedPrefix, example.length - 1)
                && example[shared] == first[shared]
                && !MarkedToken.isTarget(example[shared + 1])) {
            shared++;
        }
        sharedPrefix = shared;
        int lastTarget = 0;
        for (int i = 1; i < example.length; i++) {
            if (MarkedToken.isTarget(example[i])) {
                targets++;
                lastTarget = i;
            }
        }
        examples++;
        tokens += example.length;
        inputs += lastTarget;
    }

    /** The number of leading tokens that are equal in all examples and predict no target. */
    public int sharedPrefix() {
        return sharedPrefix;
    }

    /** The mean length of an example, and at least 1. */
    public double meanTokens() {
        return Math.max(1, (double) tokens / Math.max(1, examples));
    }

    /** The mean number of an example's trained tokens. It is 0 for bare prompts. */
    public double meanTargets() {
        return (double) targets / Math.max(1, examples);
    }

    /** The positions that a causal model's layers compute for a micro-batch whose examples have this many tokens. */
    public double layerPositions(double exampleTokens) {
        return sharedPrefix + exampleTokens * (inputs - examples * sharedPrefix) / Math.max(1, tokens);
    }

    /** The positions that the LM head computes for a micro-batch whose examples have this many tokens. */
    public double headPositions(double exampleTokens) {
        return exampleTokens * targets / Math.max(1, tokens);
    }
}
