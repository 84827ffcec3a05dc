package org.steelworks.gpu.generate;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The tokens that top-p keeps, found without a sort of the vocabulary. One pass weighs all tokens and sets aside those
 * that are too unlikely to matter. Of the others, only those in the cutoff's {@link FastExp} cell are sorted.
 *
 * <p>The result is that of {@link SamplingRule}'s exact computation. {@link FastSampler} explains the error margin.
 *
 * @param ids the kept tokens and a few others, ascending
 * @param scaledLogits their logits, divided by the temperature. Those of the others are minus infinity
 */
record Nucleus(int[] ids, float[] scaledLogits) {
    /** Below 1, so that rounding cannot bring the cutoff among the tokens that were set aside. */
    private static final double FLOOR_FACTOR = 0.9;

    private static final ThreadLocal<Candidates> CANDIDATES = ThreadLocal.withInitial(Candidates::new);

    /** Returns empty if the cutoff lies within the error margin. */
    static Optional<Nucleus> of(WeightBlock weights, double topP) {
        Candidates candidates = CANDIDATES.get();
        candidates.collect(weights, topP);
        return candidates.cut(topP, FastSampler.margin(weights.tokens()));
    }

    /**
     * One thread's list of the tokens that may be kept. Its arrays are reused. Tokens are selected through bit masks,
     * because a CPU predicts neither such branches nor the addresses of such stores.
     */
    private static final class Candidates {
        private final double[] cellMasses = new double[FastExp.CELLS];
        private int[] ids = new int[0];
        private float[] scaled = new float[0];
        private short[] cells = new short[0];
        private int count;
        private double maxLogit;

        /** The weight of all tokens, including those that are no candidates. */
        private double total;

        void collect(WeightBlock block, double topP) {
            int tokens = block.tokens();
            if (ids.length < tokens) {
                ids = new int[tokens];
                scaled = new float[tokens];
                cells = new short[tokens];
            }
            Arrays.fill(cellMasses, 0);
            maxLogit = block.maxLogit();
            count = 0;
            total = 0;
            // All tokens below this share of the total together weigh less than those that top-p removes.
            double floorShare = FLOOR_FACTOR * (1 - topP) / tokens;
            for (int from = 0; from < tokens; from += WeightBlock.SIZE) {
                total += block.load(from);
                double floor = floorShare * Math.max(1, total);
                for (int offset = 0; offset < WeightBlock.SIZE; offset += Long.SIZE) {
                    add(block, from, offset, heavierThan(floor, block, offset));
                }
            }
        }

        private static long heavierThan(double floor, WeightBlock block, int offset) {
            long mask = 0;
            for (int i = offset; i < offset + Long.SIZE; i++) {
                mask = (mask >>> 1) | (Double.doubleToRawLongBits(floor - block.weight(i)) & Long.MIN_VALUE);
            }
            return mask;
        }

        private void add(WeightBlock block, int from, int offset, long mask) {
            int next = count;
            for (long rest = mask; rest != 0; rest &= rest - 1) {
                int i = offset + Long.numberOfTrailingZeros(rest);
                int cell = FastExp.cell(maxLogit - block.scaled(i));
                cellMasses[cell] += block.weight(i);
                ids[next] = from + i;
                scaled[next] = block.scaled(i);
                cells[next++] = (short) cell;
            }
            count = next;
        }

        Optional<Nucleus> cut(double topP, double margin) {
            double threshold = (1 - topP) * total;
            double tailMass = total - FastSampler.sum(cellMasses);
            int cell = cellMasses.length - 1;
            while (cell > 0 && tailMass + cellMasses[cell] <= threshold) {
                tailMass += cellMasses[cell--];
            }
            dropCellsBeyond(cell);
            long[] ranks = ranksIn(cell);
            for (int i = 0; i < ranks.length; i++) {
                int position = (int) ranks[i];
                double massAfter = tailMass + FastExp.expNegative(maxLogit - scaled[position]);
                boolean mostLikely = cell == 0 && i == ranks.length - 1;
                if (mostLikely || massAfter > threshold) {
                    boolean certain = tailMass < threshold - margin * total
                            && (mostLikely || massAfter > threshold + margin * total);
                    return certain
                            ? Optional.of(new Nucleus(Arrays.copyOf(ids, count), Arrays.copyOf(scaled, count)))
                            : Optional.empty();
                }
                scaled[position] = Float.NEGATIVE_INFINITY;
                tailMass = massAfter;
            }
            return Optional.empty();
        }

        private void dropCellsBeyond(int cell) {
            int kept = 0;
            for (int from = 0; from < count; from += Long.SIZE) {
                long mask = 0;
                for (int i = Math.min(count, from + Long.SIZE) - 1; i >= from; i--) {
                    mask = (mask << 1) | ((cells[i] - cell - 1) >>> (Integer.SIZE - 1));
                }
                for (; mask != 0; mask &= mask - 1) {
                    int i = from + Long.numberOfTrailingZeros(mask);
                    ids[kept] = ids[i];
                    scaled[kept] = scaled[i];
                    cells[kept++] = cells[i];
                }
            }
            count = kept;
        }

        /** The keys hold positions in the list, which have the order of the ids. */
        private long[] ranksIn(int cell) {
            LongStream.Builder ranks = LongStream.builder();
            for (int i = 0; i < count; i++) {
                if (cells[i] == cell) {
                    ranks.add(SamplingRule.sortKey(scaled[i], i));
                }
            }
            return ranks.build().sorted().toArray();
        }
    }
}
