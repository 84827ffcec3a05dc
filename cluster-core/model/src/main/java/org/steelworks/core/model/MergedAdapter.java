package org.steelworks.core.model;

import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The part {@code B A} of a matrix that QLoRA has added to its NF4 values. Most of it is smaller than half the distance
 * between those values, so quantizing the sum would erase it. It is therefore subtracted before the matrix is quantized,
 * and added again whenever the matrix is expanded. The arrays must not be modified.
 *
 * @param a [rank, inputs], row-major
 * @param b [outputs, rank], row-major, including the adapter's scale
 */
public record MergedAdapter(int rank, float[] a, float[] b) {
    /** Provides the merged adapters of a model. */
    public interface Reader {
        /** Returns the sum of the adapters in a matrix, or empty if it has none. */
        Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException;
    }

    /** Returns the sum of two parts of one matrix. Its rank is the sum of theirs. */
    public static Optional<MergedAdapter> sum(Optional<MergedAdapter> first, Optional<MergedAdapter> second) {
        return first.map(one -> second.map(one::plus).orElse(one)).or(() -> second);
    }

    private MergedAdapter plus(MergedAdapter other) {
        int sumRank = rank + other.rank;
        float[] sumA = Arrays.copyOf(a, a.length + other.a.length);
        System.arraycopy(other.a, 0, sumA, a.length, other.a.length);
        float[] sumB = new float[b.length + other.b.length];
        for (int row = 0; row < outputs(); row++) {
            System.arraycopy(b, row * rank, sumB, row * sumRank, rank);
            System.arraycopy(other.b, row * other.rank, sumB, row * sumRank + rank, other.rank);
        }
        return new MergedAdapter(sumRank, sumA, sumB);
    }

    public MergedAdapter times(float factor) {
        float[] scaled = new float[b.length];
        for (int i = 0; i < scaled.length; i++) {
            scaled[i] = factor * b[i];
        }
        return new MergedAdapter(rank, a, scaled);
    }

    public int inputs() {
        return a.length / rank;
    }

    public int outputs() {
        return b.length / rank;
    }

    /** Adds {@code B A} to the matrix's elements from {@code first} on. */
    public void addTo(long first, FloatBuffer range) {
        new LoraAdapter.LowRank(a, b).addTo(rank, 1, first, range);
    }

    /** Subtracts {@code B A} from the matrix's elements from {@code first} on. */
    public void subtractFrom(long first, FloatBuffer range) {
        new LoraAdapter.LowRank(a, b).addTo(rank, -1, first, range);
    }
}
