package org.steelworks.gpu.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnusedPagesTest {
    /** On Linux, a released page reads as zeros. */
    @Test
    void shouldReleaseThePagesOfABufferAndNoByteAroundIt() {
        int largestPage = 64 << 10;
        int from = 100_001;
        int to = 900_003;
        byte[] bytes = new byte[1 << 20];
        Arrays.fill(bytes, (byte) 7);
        ByteBuffer all = ByteBuffer.allocateDirect(bytes.length).put(0, bytes);

        UnusedPages.release(List.of(all.slice(10, 100), all.slice(from, to - from)));

        all.get(0, bytes);
        assertThat(all.slice(from + largestPage, to - from - 2 * largestPage))
                .isEqualTo(ByteBuffer.allocate(to - from - 2 * largestPage));
        assertThat(Arrays.copyOf(bytes, from)).doesNotContain(0);
        assertThat(Arrays.copyOfRange(bytes, to, bytes.length)).doesNotContain(0);
    }
}
