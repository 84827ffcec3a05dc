package org.steelworks.gpu.reduce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;

class GradientMeanTest {
    /** The element count: two full chunks and a short one of odd length. */
    private static final int N = 2 * GradientMean.PART_ELEMENTS + 1_003;

    private final SplittableRandom random = new SplittableRandom(5);

    /** Returns values of all magnitudes, including subnormals and signed zeros. */
    private ByteBuffer random(int length) {
        ByteBuffer buffer = AlignedBuffers.allocate(DType.F32, length);
        for (int i = 0; i < length; i++) {
            float value = (float) random.nextDouble(-1, 1);
            buffer.putFloat(
                    Float.BYTES * i,
                    switch (random.nextInt(8)) {
                        case 0 -> value * 1e-38f;
                        case 1 -> value * 1e-44f;
                        case 2 -> value * 0;
                        case 3 -> value * 1e18f;
                        default -> value;
                    });
        }
        return buffer;
    }

    private static ByteBuffer copy(ByteBuffer buffer) {
        ByteBuffer copy = AlignedBuffers.allocate(buffer.capacity());
        copy.put(0, buffer, 0, buffer.capacity());
        return copy;
    }

    private static ByteBuffer slice(ByteBuffer whole, int from, int to) {
        return whole.slice(Float.BYTES * from, Float.BYTES * (to - from)).order(whole.order());
    }

    private static float floatAt(ByteBuffer buffer, int i) {
        return buffer.getFloat(Float.BYTES * i);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 7, 64, 1 << 20, 100_003})
    void shouldMatchIeeeAdditionAndDivision(int divisor) {
        ByteBuffer x = random(N);
        ByteBuffer y = random(N);
        ByteBuffer mean = AlignedBuffers.allocate(DType.F32, N);
        ByteBuffer meanWithoutAddend = AlignedBuffers.allocate(DType.F32, N);

        double sumOfSquares = new GradientMean(divisor).meanInto(mean, x.asReadOnlyBuffer(), y.asReadOnlyBuffer(), 0);
        double sumOfSquaresWithoutAddend =
                new GradientMean(divisor).meanInto(meanWithoutAddend, x, GradientMean.NO_ADDEND, 0);

        double expected = 0;
        double expectedWithoutAddend = 0;
        for (int i = 0; i < N; i++) {
            float sum = floatAt(x, i) + floatAt(y, i);
            assertThat(Float.floatToRawIntBits(floatAt(mean, i))).isEqualTo(Float.floatToRawIntBits(sum / divisor));
            assertThat(Float.floatToRawIntBits(floatAt(meanWithoutAddend, i)))
                    .isEqualTo(Float.floatToRawIntBits(floatAt(x, i) / divisor));
            expected += (double) floatAt(mean, i) * floatAt(mean, i);
            expectedWithoutAddend += (double) floatAt(meanWithoutAddend, i) * floatAt(meanWithoutAddend, i);
        }
        // Both sums are fp64 and differ only in summation order.
        assertThat(sumOfSquares / expected).isCloseTo(1, within(1e-12));
        assertThat(sumOfSquaresWithoutAddend / expectedWithoutAddend).isCloseTo(1, within(1e-12));
        assertThat(new GradientMean(divisor).meanInto(x, x, GradientMean.NO_ADDEND, 0))
                .as("in place")
                .isEqualTo(sumOfSquaresWithoutAddend);
        assertThat(x).isEqualTo(meanWithoutAddend);
    }

    @Test
    void shouldBeBitExactRegardlessOfSplittingAndAliasing() {
        ByteBuffer x = random(N);
        ByteBuffer y = random(N);
        GradientMean mean = new GradientMean(6);
        ByteBuffer whole = AlignedBuffers.allocate(DType.F32, N);
        double sumOfSquares = mean.meanInto(whole, x, y, 0);

        ByteBuffer added = copy(x);
        new GradientMean(1).add(added, added, y);
        assertThat(mean.meanInto(added, added, GradientMean.NO_ADDEND, 0)).isEqualTo(sumOfSquares);
        assertThat(added).isEqualTo(whole);

        ByteBuffer aliasedAddend = copy(y);
        int splitIndex = GradientMean.PART_ELEMENTS;
        double firstSumOfSquares = mean.meanInto(
                slice(aliasedAddend, 0, splitIndex), slice(x, 0, splitIndex), slice(aliasedAddend, 0, splitIndex), 0);
        assertThat(mean.meanInto(
                        slice(aliasedAddend, splitIndex, N),
                        slice(x, splitIndex, N),
                        slice(aliasedAddend, splitIndex, N),
                        firstSumOfSquares))
                .isEqualTo(sumOfSquares);
        assertThat(aliasedAddend).isEqualTo(whole);
    }

    @Test
    void shouldPropagateNonFiniteValuesToTheSumOfSquares() {
        GradientMean mean = new GradientMean(1);
        for (int i : new int[] {0, 700, N - 1}) {
            ByteBuffer values = random(N);
            values.putFloat(Float.BYTES * i, Float.NaN);
            assertThat(mean.meanInto(values, values, GradientMean.NO_ADDEND, 0)).isNaN();
            values.putFloat(Float.BYTES * i, Float.MAX_VALUE);
            assertThat(mean.meanInto(values, values, GradientMean.NO_ADDEND, 0)).isFinite();
            values.putFloat(Float.BYTES * i, Float.NEGATIVE_INFINITY);
            assertThat(mean.meanInto(values, values, GradientMean.NO_ADDEND, 0)).isInfinite();
        }
    }

    @Test
    void mismatchedBuffersAreRejected() {
        ByteBuffer x = random(10);
        assertThatThrownBy(() -> new GradientMean(2).meanInto(x, slice(x, 0, 9), GradientMean.NO_ADDEND, 0))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new GradientMean(2).meanInto(x, x, slice(x, 0, 9), 0))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new GradientMean(1).add(x, x, ByteBuffer.allocate(40)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
