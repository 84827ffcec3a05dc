package org.steelworks.checkpoint.huggingface;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ColumnReaderTest {
    private static final int PARTS = 35;
    private static final int PIECE = 512;

    private long bytesRead;
    private long reads;

    private static byte at(long offset) {
        return (byte) ((offset * 0x9E3779B97F4A7C15L) >>> 56);
    }

    private void fill(long offset, ByteBuffer out) {
        for (long next = offset; out.hasRemaining(); next++) {
            out.put(at(next));
        }
    }

    private void count(long offset, ByteBuffer out) {
        bytesRead += out.remaining();
        reads++;
        out.position(out.limit());
    }

    /** The sizes are those of Gemma 4 E2B, whose matrix has 4.7 GB. */
    @Test
    void shouldReadAnyRangeOfAMatrixBeyondFourGibibytes() throws IOException {
        long rows = 262_144;
        ColumnReader reader = new ColumnReader(this::fill, rows, PARTS, PIECE);
        SplittableRandom random = new SplittableRandom(1);
        for (int trial = 0; trial < 30; trial++) {
            int length = 1 + random.nextInt(trial % 2 == 0 ? 2 * PIECE : 500 * PIECE);
            long last = rows * PIECE - length;
            long offset = trial < 4 ? trial : trial < 6 ? last : random.nextLong(last);
            for (int part : random.ints(3, 0, PARTS).toArray()) {
                ByteBuffer out = ByteBuffer.allocate(3 + length).position(3);
                reader.read(part, offset, out);

                byte[] expected = new byte[3 + length];
                for (int i = 0; i < length; i++) {
                    expected[3 + i] = at(((offset + i) / PIECE * PARTS + part) * PIECE + (offset + i) % PIECE);
                }
                assertThat(out.hasRemaining()).isFalse();
                assertThat(out.flip().mismatch(ByteBuffer.wrap(expected))).isEqualTo(-1);
            }
        }
        assertThatThrownBy(() -> reader.read(0, rows * PIECE - 1, ByteBuffer.allocate(2)))
                .hasMessageContaining("not inside part 0");
    }

    @Test
    void shouldReadEachByteAtMostTwiceForOnePartAfterAnother() throws IOException {
        int rows = 2_048;
        ColumnReader reader = new ColumnReader(this::count, rows, PARTS, PIECE);
        ByteBuffer out = ByteBuffer.allocate(16 * PIECE);
        for (int part = 0; part < PARTS; part++) {
            for (int row = 0; row < rows; row += 16) {
                reader.read(part, (long) row * PIECE, out.clear());
            }
            if (part == 0) {
                assertThat(reads).as("the first pass is sequential").isLessThan(10);
            }
        }

        assertThat(bytesRead).isLessThan(2L * rows * PARTS * PIECE);
    }

    @Test
    void shouldReadWholeRowsThatThePartsAskForInTurn() throws IOException {
        int rows = 2_048;
        ColumnReader reader = new ColumnReader(this::count, rows, PARTS, PIECE);
        reader.read(0, 0, ByteBuffer.allocate(rows * PIECE));
        reads = 0;
        bytesRead = 0;
        ByteBuffer out = ByteBuffer.allocate(32 * PIECE);
        for (int row = 0; row < rows; row += 32) {
            for (int part = 0; part < PARTS; part++) {
                reader.read(part, (long) row * PIECE, out.clear());
            }
        }

        assertThat(reads).isLessThan(rows);
        assertThat(bytesRead).isLessThan(2L * rows * PARTS * PIECE);
    }
}
