package org.steelworks.gpu.generate;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.Arrays;

/**
 * The tokens that top-p keeps, found without a sort of the vocabulary. One pass weighs all tokens and sets aside those
 * that are too unlikely to matter. Of the others, only those in the cutoff's {@link FastExp} cell are sorted.
 *
 * <p>The result is that of {@link SamplingRule}'s exact computation. {@link FastSampler} explains the error margin.
 *
 * @param ids the kept tokens, ascending
 * @param scaledLogits their logits, divided by the temperature
 */
record Nucleus(int[] ids, float[] scaledLogits) {
    private static final ThreadLocal<Candidates> CANDIDATES = ThreadLocal.withInitial(Candidates::new);

    /**
     * Returns empty if the cutoff lies within the error margin.
     *
     * @param maxLogit the largest logit after the division, which must be finite
     */
    static Optional<Nucleus> of(float[] logits, double temperature, float maxLogit, double topP) {
        Candidates candidates = CANDIDATES.get();
        candidates.collect(logits, temperature, maxLogit, topP);
        return candidates.cut(topP, FastSampler.margin(logits.length));
    }

    /** One thread's list of the tokens that may be kept. Its arrays are reused. */
    private static final class Candidates {
        private static final int BLOCK = 1024;

        private final double[] cellMasses = new double[FastExp.CELLS];
        private int[] ids = new int[0];
        private float[] scaled = new float[0];
        private int count;
        private double maxLogit;

        /** The weight of all tokens, including those that are no candidates. */
        private double total;

        void collect(float[] logits, double temperature, float largest, double topP) {
            if (ids.length < logits.length) {
                ids = new int[logits.length];
                scaled = new float[logits.length];
            }
            maxLogit = largest;
            count = 0;
            total = 0;
            // Tokens below this share of the total have at most half of the weight that top-p removes.
            double floorShare = (1 - topP) / 2 / logits.length;
            for (int from = 0; from < logits.length; from += BLOCK) {
                collect(logits, temperature, from, Math.min(logits.length, from + BLOCK), floorShare * Math.max(1, total));
            }
        }

        private void collect(float[] logits, double temperature, int from, int to, double floor) {
            double sum = 0;
            int next = count;
            for (int i = from; i < to; i++) {
                float logit = (float) (logits[i] / temperature);
                double distance = maxLogit - logit;
                if (distance <= FastExp.MAX_DISTANCE) {
                    double weight = FastExp.expNegative(distance);
                    sum += weight;
                    ids[next] = i;
                    scaled[next] = logit;
                    // The sign bit replaces a branch that the CPU could not predict.
                    next += (int) (Double.doubleToRawLongBits(floor - weight) >>> (Long.SIZE - 1));
                }
            }
            count = next;
            total += sum;
        }

        Optional<Nucleus> cut(double topP, double margin) {
            double threshold = (1 - topP) * total;
            double tailMass = total - weighCells();
            int cell = cellMasses.length - 1;
            while (cell > 0 && tailMass + cellMasses[cell] <= threshold) {
                tailMass += cellMasses[cell--];
            }
            long[] ranks = ranksIn(cell);
            for (int i = 0; i < ranks.length; i++) {
                double massAfter = tailMass + FastExp.expNegative(maxLogit - scaled[(int) ranks[i]]);
                boolean mostLikely = cell == 0 && i == ranks.length - 1;
                if (mostLikely || massAfter > threshold) {
                    boolean certain = tailMass < threshold - margin * total
                            && (mostLikely || massAfter > threshold + margin * total);
                    return certain ? Optional.of(keepFrom(ranks[i])) : Optional.empty();
                }
                tailMass = massAfter;
            }
            return Optional.empty();
        }

        /** Returns the weight of all candidates. */
        private double weighCells() {
            Arrays.fill(cellMasses, 0);
            for (int i = 0; i < count; i++) {
                double distance = maxLogit - scaled[i];
                cellMasses[FastExp.cell(distance)] += FastExp.expNegative(distance);
            }
            return FastSampler.sum(cellMasses);
        }

        /** The keys hold positions in the list, which have the order of the ids. */
        private long[] ranksIn(int cell) {
            LongStream.Builder ranks = LongStream.builder();
            for (int i = 0; i < count; i++) {
                if (FastExp.cell(maxLogit - scaled[i]) == cell) {
                    ranks.add(SamplingRule.sortKey(scaled[i], i));
                }
            }
            return ranks.build().sorted().toArray();
        }

        private Nucleus keepFrom(long lowestRank) {
            int kept = 0;
            for (int i = 0; i < count; i++) {
                float logit = scaled[i];
                ids[kept] = ids[i];
                scaled[kept] = logit;
                kept += SamplingRule.sortKey(logit, i) >= lowestRank ? 1 : 0;
            }
            return new Nucleus(Arrays.copyOf(ids, kept), Arrays.copyOf(scaled, kept));
        }
    }
}
