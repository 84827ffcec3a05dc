package org.steelworks.gpu.reduce;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.function.IntUnaryOperator;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.tensor.DeviceTensor;

class Bfloat16MeanTest {
    /** Odd, and not a multiple of the block size. */
    private static final int ELEMENTS = 1_000_003;

    /** Every bit pattern, with subnormal numbers, infinities and NaNs. */
    private final ByteBuffer x = bf16Buffer(ELEMENTS, i -> i);
    /** Values of either sign within a factor of 2^10 of x, so that the sums include ties and cancellation. */
    private final ByteBuffer y = bf16Buffer(ELEMENTS, i -> i + i % 2557 - 1278 + i % 3 * 0x8000);

    private final ByteBuffer result = bf16Buffer(ELEMENTS, i -> 0);

    private static ByteBuffer bf16Buffer(int count, IntUnaryOperator bits) {
        ByteBuffer buffer = AlignedBuffers.allocate(DType.BF16, count);
        for (int i = 0; i < count; i++) {
            buffer.putShort(2 * i, (short) bits.applyAsInt(i));
        }
        return buffer;
    }

    private static long crc(ByteBuffer bytes) {
        CRC32 crc = new CRC32();
        crc.update(bytes.duplicate());
        return crc.getValue();
    }

    /** The checksums are those of {@code (x + y) / leaves} on bfloat16 tensors in PyTorch 2.7.1, with 0x7fc0 for each NaN. */
    @ParameterizedTest
    @CsvSource({"1, 2280409787", "7, 383486422", "64, 129765659", "1001, 2171702046"})
    void shouldRoundLikePyTorchOnEveryReductionPath(int leaves, long expected) {
        Bfloat16Mean mean = new Bfloat16Mean(leaves);

        assertThat(mean.meanInto(result, x.asReadOnlyBuffer(), y.asReadOnlyBuffer(), 0))
                .isNaN();
        assertThat(crc(result)).as("summed on the primary").isEqualTo(expected);

        mean.add(result, x, y);
        mean.meanInto(result, result, GradientMean.NO_ADDEND, 0);
        assertThat(crc(result)).as("summed on a relay").isEqualTo(expected);

        OnDevice.run(library -> {
            try (DeviceTensor sum = library.view(x, DType.BF16, ELEMENTS);
                    DeviceTensor addend = library.view(y, DType.BF16, ELEMENTS)) {
                library.kernel("add_into").run(sum, addend);
            }
        });
        mean.meanInto(result, x, GradientMean.NO_ADDEND, 0);
        assertThat(crc(result)).as("summed on the device").isEqualTo(expected);
    }

    @Test
    void shouldSumSquaresOfTheRoundedMeanAndWriteOnlyTheSlice() {
        int count = 5001;
        ByteBuffer ones = bf16Buffer(count + 2, i -> Bfloat16.of(1));
        ByteBuffer slice = ones.duplicate().order(ones.order()).position(2).limit(2 + 2 * count);

        double sumOfSquares = new Bfloat16Mean(3).meanInto(slice, slice, GradientMean.NO_ADDEND, 7);

        double third = 171.0 / 512;
        assertThat(sumOfSquares).isEqualTo(7 + count * third * third);
        assertThat(Bfloat16.value(ones.getShort(0))).isOne();
        assertThat(Bfloat16.value(ones.getShort(2 + 2 * count))).isOne();
    }
}
