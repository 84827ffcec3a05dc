package org.steelworks.text.fasttext;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.text.bytes.LargeBytes;

/** Reads a model file sequentially. Not thread-safe. */
final class FileCursor {
    private final Path file;
    private final LargeBytes bytes;
    private long next;

    FileCursor(Path file) throws IOException {
        this.file = file;
        this.bytes = LargeBytes.map(file);
    }

    /** The offset of the next byte. */
    long position() {
        return next;
    }

    /** The number of unread bytes. */
    long remaining() {
        return bytes.size() - next;
    }

    byte int8() throws InvalidFastTextModel {
        require(1);
        return bytes.getByte(next++);
    }

    int int32() throws InvalidFastTextModel {
        return (int) number(Integer.BYTES);
    }

    long int64() throws InvalidFastTextModel {
        return number(Long.BYTES);
    }

    private long number(int length) throws InvalidFastTextModel {
        require(length);
        long value = 0;
        for (int i = length - 1; i >= 0; i--) {
            value = value << 8 | (bytes.getByte(next + i) & 0xFF);
        }
        next += length;
        return value;
    }

    /** Reads a one-byte C++ bool. */
    boolean bool() throws InvalidFastTextModel {
        return int8() != 0;
    }

    float[] floats(long count) throws InvalidFastTextModel {
        require(Math.multiplyExact(count, Float.BYTES));
        float[] floats = new float[Math.toIntExact(count)];
        for (int i = 0; i < floats.length; i++) {
            floats[i] = Float.intBitsToFloat(int32());
        }
        return floats;
    }

    /** Maps the next {@code size} bytes, and advances past them. */
    LargeBytes mapNext(long size) throws IOException {
        require(size);
        LargeBytes mapNext = LargeBytes.map(file, next, size);
        next += size;
        return mapNext;
    }

    /** The whole file. */
    LargeBytes wholeFile() {
        return bytes;
    }

    private void require(long count) throws InvalidFastTextModel {
        if (count < 0 || count > remaining()) {
            throw new InvalidFastTextModel("it is cut off: it has " + bytes.size() + " bytes, and " + count
                    + " were expected from byte " + next + " on; copy it again");
        }
    }
}
