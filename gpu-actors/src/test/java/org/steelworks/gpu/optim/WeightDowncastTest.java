package org.steelworks.gpu.optim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.OnDevice;

class WeightDowncastTest {
    private static final int N = 10_007;

    /**
     * A worker casts weights to bf16 with the kernel after an optimizer update, and in Java after a state transfer.
     * Both casts must be bit-identical.
     */
    @Test
    void kernelAndJavaBf16CastsAreBitIdentical() {
        ByteBuffer fp32 = AlignedBuffers.allocate(DType.F32, N);
        Random random = new Random(7);
        for (int i = 0; i < N; i++) {
            float value = Float.intBitsToFloat(random.nextInt());
            fp32.putFloat(i * Float.BYTES, Float.isNaN(value) ? 0.1f * i : value);
        }
        fp32.putFloat(0, Float.intBitsToFloat(0x3f808000));
        fp32.putFloat(4, Float.intBitsToFloat(0x3f818000));
        ByteBuffer kernelResult = AlignedBuffers.allocate(DType.BF16, N);
        ByteBuffer javaResult = AlignedBuffers.allocate(DType.BF16, N);

        OnDevice.run(library -> new WeightDowncast(library).toBf16(kernelResult, fp32));
        Bfloat16.narrow(fp32, javaResult);

        assertThat(kernelResult).isEqualTo(javaResult);
        assertThat(javaResult.getShort(0)).isEqualTo((short) 0x3f80);
        assertThat(javaResult.getShort(2)).isEqualTo((short) 0x3f82);
    }
}
