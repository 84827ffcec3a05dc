package org.steelworks.gpu.selftest;

import java.util.List;
import java.util.Random;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.model.MicroBatch;

/** The ways in which runs lay out their tokens. Each builds micro-batches of random tokens. Pure. */
public enum SelfTestRows {
    /** Pretraining: full rows. */
    TEXT,
    /** SFT: rows of packed examples. */
    EXAMPLES,
    /** DPO and GRPO: answers to one prompt, whose tokens have weights. */
    ANSWERS;

    /** The first examples of a row have one position, an odd number, and one more than a chunk of the delta rule. */
    private static final List<Integer> EXAMPLE_STARTS = List.of(0, 2, 10, 76);

    private static final int PROMPT_LENGTH = 7;

    /** One in so many tokens of a packed row is no target. */
    private static final int CONTEXT_DISTANCE = 16;

    /** @param objective null for pretraining */
    static SelfTestRows of(ObjectiveSpec objective) {
        RunKind kind = RunKind.ofObjective(objective);
        return !kind.isFineTuning() ? TEXT : kind.hasCrossEntropyLoss() ? EXAMPLES : ANSWERS;
    }

    int ignoreIndex() {
        return this == TEXT ? MicroBatch.NO_IGNORE_INDEX : MicroBatch.IGNORE_INDEX;
    }

    /**
     * Returns the micro-batches whose gradients are added. Fine-tuning data decide the sizes of the products, so a second
     * micro-batch has the smallest ones.
     */
    List<MicroBatch> batches(int rows, int length, int vocabSize, long seed) {
        Random random = new Random(seed);
        if (this == TEXT) {
            return List.of(MicroBatch.ofBlocks(
                    random.ints(rows * (length + 1L), 0, vocabSize).toArray(), rows, length));
        }
        return List.of(marked(rows, Math.max(2, length), vocabSize, random), marked(1, 2, vocabSize, random));
    }

    private MicroBatch marked(int rows, int width, int vocabSize, Random random) {
        int[] ids = random.ints((long) rows * width, 0, vocabSize).toArray();
        int promptLength = Math.min(PROMPT_LENGTH, width - 1);
        int[] tokens = new int[ids.length];
        for (int i = 0; i < tokens.length; i++) {
            int column = i % width;
            if (rows > 1 && i == tokens.length - 1) {
                tokens[i] = MarkedToken.padding(0);
            } else if (this == ANSWERS) {
                tokens[i] = column < promptLength ? MarkedToken.context(ids[column]) : MarkedToken.target(ids[i]);
            } else if (EXAMPLE_STARTS.contains(column)) {
                tokens[i] = MarkedToken.withExampleStart(ids[i]);
            } else {
                tokens[i] = column % CONTEXT_DISTANCE == 0 ? MarkedToken.context(ids[i]) : MarkedToken.target(ids[i]);
            }
        }
        return MicroBatch.ofExamples(tokens, rows);
    }
}
