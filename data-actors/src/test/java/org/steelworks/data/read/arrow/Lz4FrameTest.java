package org.steelworks.data.read.arrow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HexFormat;
import org.apache.commons.compress.compressors.lz4.FramedLZ4CompressorOutputStream;
import org.apache.commons.compress.compressors.lz4.FramedLZ4CompressorOutputStream.BlockSize;
import org.apache.commons.compress.compressors.lz4.FramedLZ4CompressorOutputStream.Parameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Lz4FrameTest {
    private static final byte[] TEXT = "Arrow links its blocks. ".repeat(3000).getBytes(UTF_8);

    /** The result of {@code pyarrow.compress(TEXT, "lz4")}. Its second block refers to the first. */
    private static final byte[] LINKED = HexFormat.of()
            .parseHex("04224d184040c023010000ff094172726f77206c696e6b732069747320626c6f636b732e201800"
                    + "ff".repeat(256) + "d0502069747320230000000ff0" + "ff".repeat(26) + "4150636b732e2000000000");

    @Test
    void shouldReadTheLinkedBlocksOfPyarrow() throws IOException {
        assertThat(Lz4Frame.decompress(LINKED, TEXT.length)).isEqualTo(TEXT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 71_999, 72_001, Integer.MAX_VALUE})
    void shouldRefuseAnotherLength(int length) {
        assertThatIOException().isThrownBy(() -> Lz4Frame.decompress(LINKED, length));
    }

    /** Ten bytes are stored uncompressed. */
    @ParameterizedTest
    @ValueSource(ints = {0, 10, 700})
    void shouldDetectEveryChangedByteAndTruncationOfAFrameWithChecksums(int length) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out =
                new FramedLZ4CompressorOutputStream(bytes, new Parameters(BlockSize.K64, true, true, false))) {
            out.write(TEXT, 0, length);
        }
        assertThat(Lz4Frame.decompress(bytes.toByteArray(), length)).isEqualTo(Arrays.copyOf(TEXT, length));

        for (int i = 0; i < bytes.size(); i++) {
            byte[] changed = bytes.toByteArray();
            byte[] truncated = Arrays.copyOf(changed, i);
            changed[i] ^= 0x55;
            assertThatIOException().isThrownBy(() -> Lz4Frame.decompress(changed, length));
            assertThatIOException().isThrownBy(() -> Lz4Frame.decompress(truncated, length));
        }
    }
}
