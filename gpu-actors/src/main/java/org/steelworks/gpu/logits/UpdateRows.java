package org.steelworks.gpu.logits;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.function.DoubleFunction;
import java.util.stream.IntStream;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.objective.DpoLoss;
import org.steelworks.gpu.objective.GrpoLoss;
import org.steelworks.gpu.objective.TokenObjective;

/**
 * The input rows of one update, arranged for an objective.
 *
 * @param batch all rows. For DPO, chosen and rejected rows alternate.
 * @param order the input row index of each batch row
 * @param advantages the advantage of each row for GRPO, otherwise null
 * @param oldLogProbs the old policy's log-probability at each position, or null if every ratio is 1
 */
public record UpdateRows(MicroBatch batch, int[] order, double[] advantages, float[] oldLogProbs) {
    public static final String IDS = "input_ids";
    public static final String MASK = "attention_mask";
    public static final String LABELS = "labels";
    public static final String PROMPT_LENGTH = "prompt_length";
    public static final String ADVANTAGES = "advantages";
    public static final String OLD_LOG_PROBS = "old_logp";
    public static final String RESPONSE_MASK = "response_mask";

    /**
     * Builds the rows from named input tensors.
     *
     * @param tensors the tensors by name. Those for other objectives are ignored.
     * @throws IllegalArgumentException if a tensor is missing or invalid. The message names it.
     */
    public static UpdateRows of(RunKind kind, Map<String, HostTensor> tensors) {
        Shape shape = required(tensors, IDS).shape();
        if (shape.rank() != 2 || shape.elements() == 0) {
            throw new IllegalArgumentException("tensor " + IDS + " has shape " + shape + ", [B,S] is needed");
        }
        BatchInputs inputs =
                new BatchInputs(tensors, Math.toIntExact(shape.extent(0)), Math.toIntExact(shape.extent(1)));
        if (kind.hasPairs() && inputs.rows % 2 != 0) {
            throw new IllegalArgumentException("tensor " + IDS + " has " + inputs.rows
                    + " rows; pairs need an even number: first all chosen answers, then the rejected ones");
        }
        int[] order = IntStream.range(0, inputs.rows)
                .map(row -> kind.hasPairs() ? row / 2 + row % 2 * (inputs.rows / 2) : row)
                .toArray();
        UpdateRows rows = kind.hasRewards() ? inputs.fromRollouts(order) : inputs.fromLabels(order);
        return kind.hasCrossEntropyLoss()
                ? rows
                : new UpdateRows(
                        rows.batch.withGroupSize(kind.hasPairs() ? 2 : inputs.rows),
                        order,
                        rows.advantages,
                        rows.oldLogProbs);
    }

    /**
     * Creates the DPO or GRPO loss.
     *
     * @param reference scores the rows with the reference model at a temperature. It is called only if the loss needs it.
     */
    TokenObjective objective(ObjectiveSpec objective, DoubleFunction<TokenObjective.TokenScores> reference) {
        return objective
                .method()
                .match(
                        sft -> {
                            throw new IllegalArgumentException("SFT uses the next-token loss");
                        },
                        dpo -> {
                            TokenObjective.TokenScores scores = reference.apply(1);
                            return new DpoLoss(
                                    dpo,
                                    IntStream.range(0, scores.rows())
                                            .mapToDouble(scores::sum)
                                            .toArray());
                        },
                        grpo -> new GrpoLoss(
                                grpo,
                                grpo.temperature(),
                                advantages,
                                oldLogProbs,
                                grpo.kl() == 0
                                        ? null
                                        : reference.apply(grpo.temperature()).logProbs()));
    }

    /** Returns the summed target log-probabilities of each input row, fp32 [B], named {@code logps}. */
    HostTensor sequenceLogProbs(TokenObjective.TokenScores scores) {
        ByteBuffer sequenceLogProbs = AlignedBuffers.allocate(DType.F32, order.length);
        for (int row = 0; row < order.length; row++) {
            sequenceLogProbs.putFloat(order[row] * Float.BYTES, (float) scores.sum(row));
        }
        return new HostTensor("logps", DType.F32, Shape.of(order.length), sequenceLogProbs);
    }

    private static HostTensor required(Map<String, HostTensor> tensors, String name) {
        HostTensor tensor = tensors.get(name);
        if (tensor == null) {
            throw new IllegalArgumentException("there is no tensor " + name + ", which this objective needs");
        }
        return tensor;
    }

    private static double[] values(HostTensor tensor) {
        double[] values = new double[Math.toIntExact(tensor.shape().elements())];
        ByteBuffer bytes = tensor.bytes().duplicate().order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < values.length; i++) {
            values[i] = switch (tensor.dtype()) {
                case I64 -> bytes.getLong();
                case I32 -> bytes.getInt();
                case F32 -> bytes.getFloat();
                case F64 -> bytes.getDouble();
                case BF16 ->
                    throw new IllegalArgumentException(
                            "tensor " + tensor.name() + " is BF16: convert it with .to(torch.float32)");
            };
        }
        return values;
    }

    /** The input tensors with their batch shape. */
    private record BatchInputs(Map<String, HostTensor> tensors, int rows, int length) {
        UpdateRows fromLabels(int[] order) {
            double[] labels = valuesShapedLikeIds(LABELS);
            long[] targets = new long[rows * length];
            for (int i = 0; i < targets.length; i++) {
                // labels are aligned with the input ids, so targets are the labels shifted left by one
                targets[i] = i % length == length - 1 ? MicroBatch.IGNORE_INDEX : (long) labels[i + 1];
            }
            return new UpdateRows(batch(targets, order), order, null, null);
        }

        UpdateRows fromRollouts(int[] order) {
            double[] mask = values(required(tensors, RESPONSE_MASK));
            int responseLength = mask.length / rows;
            double[] promptLengths = broadcast(PROMPT_LENGTH, 1);
            double[] advantages = broadcast(ADVANTAGES, responseLength);
            double[] responseOldLogProbs =
                    tensors.containsKey(OLD_LOG_PROBS) ? broadcast(OLD_LOG_PROBS, responseLength) : null;
            long[] ids = ids();
            long[] targets = new long[ids.length];
            Arrays.fill(targets, MicroBatch.IGNORE_INDEX);
            double[] rowAdvantages = new double[rows];
            float[] oldLogProbs = responseOldLogProbs == null ? null : new float[ids.length];
            for (int row = 0; row < rows; row++) {
                double advantage = Double.NaN;
                for (int i = 0; i < responseLength; i++) {
                    int position = (int) promptLengths[row] + i;
                    if (mask[row * responseLength + i] == 0) {
                        continue;
                    }
                    if (position < 1 || position >= length) {
                        throw new IllegalArgumentException(
                                "row " + row + ": token " + i + " of the answer is at position " + position + " of "
                                        + length + "; check " + PROMPT_LENGTH + " and " + RESPONSE_MASK);
                    }
                    double tokenAdvantage = advantages[row * responseLength + i];
                    if (!Double.isNaN(advantage) && tokenAdvantage != advantage) {
                        throw new IllegalArgumentException("row " + row + ": " + ADVANTAGES
                                + " differ within one answer; each answer needs a single value");
                    }
                    advantage = tokenAdvantage;
                    int index = row * length + position - 1;
                    targets[index] = ids[index + 1];
                    if (oldLogProbs != null) {
                        oldLogProbs[index] = (float) responseOldLogProbs[row * responseLength + i];
                    }
                }
                rowAdvantages[row] = Double.isNaN(advantage) ? 0 : advantage;
            }
            return new UpdateRows(batch(targets, order), order, rowAdvantages, oldLogProbs);
        }

        private double[] valuesShapedLikeIds(String name) {
            HostTensor tensor = required(tensors, name);
            if (!tensor.shape().equals(tensors.get(IDS).shape())) {
                throw new IllegalArgumentException("tensor " + name + " has shape " + tensor.shape() + ", " + IDS + " "
                        + tensors.get(IDS).shape() + ": they must be equal");
            }
            return values(tensor);
        }

        /** Broadcasts a scalar, per-row or full tensor to [rows, columns]. */
        private double[] broadcast(String name, int columns) {
            HostTensor tensor = required(tensors, name);
            double[] source = values(tensor);
            double[] expanded = new double[rows * columns];
            for (int i = 0; i < expanded.length; i++) {
                if (source.length == expanded.length) {
                    expanded[i] = source[i];
                } else if (source.length == rows) {
                    expanded[i] = source[i / columns];
                } else if (source.length == 1) {
                    expanded[i] = source[0];
                } else {
                    throw new IllegalArgumentException("tensor " + name + " has shape " + tensor.shape() + "; it needs "
                            + (columns == 1 ? "" : rows + " x " + columns + " values as " + RESPONSE_MASK + " has, or ")
                            + "one for each of " + rows + " rows");
                }
            }
            return expanded;
        }

        private long[] ids() {
            HostTensor ids = tensors.get(IDS);
            return Arrays.stream(values(ids)).mapToLong(id -> (long) id).toArray();
        }

        private MicroBatch batch(long[] targets, int[] order) {
            int[] unpaddedLengths = unpaddedLengths();
            if (Arrays.stream(targets).allMatch(target -> target == MicroBatch.IGNORE_INDEX)) {
                throw new IllegalArgumentException("no token is a training target, so there is no loss");
            }
            return MicroBatch.of(reorderRows(ids(), order), reorderRows(targets, order), rows)
                    .padded(Arrays.stream(order)
                            .map(row -> unpaddedLengths[row])
                            .toArray());
        }

        private long[] reorderRows(long[] values, int[] order) {
            return Arrays.stream(order)
                    .mapToObj(row -> Arrays.stream(values, row * length, (row + 1) * length))
                    .flatMapToLong(row -> row)
                    .toArray();
        }

        /** Returns the position at which each row's padding starts. */
        private int[] unpaddedLengths() {
            int[] unpaddedLengths = new int[rows];
            Arrays.fill(unpaddedLengths, length);
            if (tensors.get(MASK) == null) {
                return unpaddedLengths;
            }
            double[] mask = valuesShapedLikeIds(MASK);
            for (int row = 0; row < rows; row++) {
                int end = 0;
                while (end < length && mask[row * length + end] != 0) {
                    end++;
                }
                for (int i = end; i < length; i++) {
                    if (mask[row * length + i] != 0) {
                        throw new IllegalArgumentException("tensor " + MASK + ", row " + row + ": token " + i
                                + " comes after padding; rows are padded on the right");
                    }
                }
                unpaddedLengths[row] = end;
            }
            return unpaddedLengths;
        }
    }
}
