package org.steelworks.gpu.worker;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFunction;

/** Deterministic samples and rewards for each kind of run. Samples depend only on step, leaf and position. */
final class TestSamples {
    /** The length of every prompt. */
    static final int PROMPT_LENGTH = 4;

    /** A longer row of SFT has packed examples. */
    static final int LONGEST_EXAMPLE = 100;

    private TestSamples() {}

    /** Returns the concatenated samples of a leaf. */
    static int[] of(RunSetup setup, long step, int leaf) {
        int length = setup.sampleLength();
        int[] tokens = new int[setup.train().leafSequences() * length];
        for (int i = 0; i < tokens.length; i++) {
            long hash = (step * 31 + leaf) * 1_000_003L + i * 7919L;
            tokens[i] = Math.floorMod(hash ^ (hash >>> 7), setup.model().vocabSize());
        }
        for (int start = 0; setup.objective() != null && start < tokens.length; start += length) {
            System.arraycopy(
                    sample(setup, Arrays.copyOfRange(tokens, start, start + length)), 0, tokens, start, length);
        }
        return tokens;
    }

    private static int[] sample(RunSetup setup, int[] ids) {
        int rowLength = setup.sequenceLength();
        return switch (setup.objective().kind()) {
            case GRPO -> PromptSample.of(Arrays.copyOf(ids, PROMPT_LENGTH), "{}", ids.length);
            case DPO -> PairSample.of(row(ids, 0, rowLength), row(ids, rowLength, rowLength));
            default -> ids.length > LONGEST_EXAMPLE ? packedRow(ids) : row(ids, 0, ids.length);
        };
    }

    /** Divides a row into examples of very different lengths. */
    private static int[] packedRow(int[] ids) {
        int[] row = Arrays.stream(ids).map(MarkedToken::target).toArray();
        Random random = new Random(Arrays.hashCode(ids));
        for (int at = 0; at < row.length; at += random.nextInt(2, random.nextInt(4) == 0 ? LONGEST_EXAMPLE : 12)) {
            row[at] = MarkedToken.withExampleStart(MarkedToken.context(ids[at]));
        }
        return row;
    }

    /**
     * Builds a row of prompt tokens followed by target tokens. The targets are read from {@code ids} shifted by
     * {@code offset}.
     */
    private static int[] row(int[] ids, int offset, int length) {
        return IntStream.range(0, length)
                .map(i -> i < PROMPT_LENGTH ? MarkedToken.context(ids[i]) : MarkedToken.target(ids[offset + i]))
                .toArray();
    }

    /** Rewards each odd token. */
    static final class OddTokenReward implements RewardFunction {
        @Override
        public List<ScoredAnswer> score(int[] prompt, String row, List<Answer> answers, Runnable onProgress) {
            return answers.stream()
                    .map(answer -> new ScoredAnswer(
                            "", Arrays.stream(answer.ids()).map(id -> id % 2).sum(), Verdict.WRONG))
                    .toList();
        }

        @Override
        public String prompt(int[] prompt, String row) {
            return "";
        }

        @Override
        public Set<Integer> stopTokens() {
            return Set.of(0);
        }

        @Override
        public void close() {}
    }
}
