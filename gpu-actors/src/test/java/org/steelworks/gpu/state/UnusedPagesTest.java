package org.steelworks.gpu.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnusedPagesTest {
    /** On Linux, a released page reads as zeros. */
    @Test
    void shouldReleaseOnlyPagesEntirelyInsideTheBuffer() {
        int maxPageBytes = 64 << 10;
        int from = 100_001;
        int to = 900_003;
        byte[] bytes = new byte[1 << 20];
        Arrays.fill(bytes, (byte) 7);
        ByteBuffer buffer = ByteBuffer.allocateDirect(bytes.length).put(0, bytes);

        UnusedPages.release(List.of(buffer.slice(10, 100), buffer.slice(from, to - from)));

        buffer.get(0, bytes);
        assertThat(buffer.slice(from + maxPageBytes, to - from - 2 * maxPageBytes))
                .isEqualTo(ByteBuffer.allocate(to - from - 2 * maxPageBytes));
        assertThat(Arrays.copyOf(bytes, from)).doesNotContain(0);
        assertThat(Arrays.copyOfRange(bytes, to, bytes.length)).doesNotContain(0);
    }
}
