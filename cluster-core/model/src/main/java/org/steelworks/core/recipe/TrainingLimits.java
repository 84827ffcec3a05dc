package org.steelworks.core.recipe;

import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;

/**
 * Upper bounds on the training settings that determine the size of a node's tables and buffers.
 * {@code docs/reference/limits.md} lists them.
 */
final class TrainingLimits {
    private static final int MAX_GLOBAL_BATCH = 1 << 20;
    private static final int MAX_LEAVES = 1 << 16;
    /** One frame holds 65,534 metric sums. With episodes or named rewards, a leaf has up to 37. */
    private static final int MAX_FEEDBACK_LEAVES = 1771;

    private static final int MAX_LEAF_TOKENS = 1 << 26;

    private static final String GLOBAL_BATCH_KEY = "train.global_batch";

    private TrainingLimits() {}

    /**
     * Throws if a recipe exceeds a limit, or its optimizer settings do not fit the model. Synchronized so that
     * concurrent submissions build only one parameter table at a time.
     */
    static synchronized void check(RunKind kind, RecipeValues values, ModelSpec model) {
        checkBatchSize(kind, values);
        try {
            ParameterTable table = ParameterTable.of(model);
            BucketPlan.checkSize(table, OptimizerSpecs.name(values));
            OptimizerSpecs.check(values, table);
        } catch (IllegalArgumentException e) {
            values.addContradiction(
                    kind.isFineTuning() ? "model.init" : "model.config",
                    e.getMessage(),
                    "With LoRA, only the adapter's parameters count");
        }
        values.throwIfInvalid();
    }

    private static boolean hasFeedbackMetrics(RecipeValues values) {
        FeedbackSpec feedback = ObjectiveKeys.feedback(values);
        return feedback.hasEnvironment() || !feedback.weights().isEmpty();
    }

    private static void checkBatchSize(RunKind kind, RecipeValues values) {
        long globalBatch = values.getLong(GLOBAL_BATCH_KEY);
        long sequencesPerLeaf = values.getLong("train.micro_batch") * values.getLong("train.accumulate");
        long sequenceLength = kind.readsPromptsOnly()
                ? values.getLong("grpo.prompt_tokens") + values.getLong("grpo.new_tokens")
                : values.getLong("data.sequence_length");
        int maxLeaves = kind.hasRewards() && hasFeedbackMetrics(values) ? MAX_FEEDBACK_LEAVES : MAX_LEAVES;
        if (globalBatch > MAX_GLOBAL_BATCH) {
            values.addContradiction(
                    GLOBAL_BATCH_KEY,
                    "the value " + globalBatch + " is above the limit of " + MAX_GLOBAL_BATCH,
                    "Give the number of sequences in a step, not the number of tokens");
        } else if (globalBatch / sequencesPerLeaf > maxLeaves) {
            values.addContradiction(
                    GLOBAL_BATCH_KEY,
                    "a step has " + globalBatch / sequencesPerLeaf
                            + " leaves (train.global_batch / (micro_batch x accumulate)), and the limit is "
                            + maxLeaves + (maxLeaves == MAX_LEAVES ? "" : " with an environment or named rewards"),
                    "Raise train.accumulate, or lower train.global_batch");
        } else if (sequencesPerLeaf * sequenceLength > MAX_LEAF_TOKENS) {
            values.addContradiction(
                    "train.micro_batch",
                    "a leaf of " + sequencesPerLeaf + " sequences of " + sequenceLength
                            + " tokens is above the limit of " + MAX_LEAF_TOKENS + " tokens",
                    "Lower train.micro_batch or train.accumulate, or shorten the sequences");
        }
    }
}
