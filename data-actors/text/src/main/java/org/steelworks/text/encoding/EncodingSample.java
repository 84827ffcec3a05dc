package org.steelworks.text.encoding;

import java.io.IOException;
import java.io.InputStream;

/** Selects the sample for encoding detection: the first block that is not pure ASCII. */
public final class EncodingSample {
    private static final int BLOCK = 1 << 16;
    /** The scan limit. English text can be long before its first curly quote. */
    private static final long MAX_SCAN_BYTES = 16L << 20;

    private EncodingSample() {}

    /**
     * Returns up to 64 KiB, starting at a character boundary. Returns the first block if all scanned bytes are ASCII.
     */
    public static byte[] of(InputStream text) throws IOException {
        byte[] first = text.readNBytes(BLOCK);
        byte[] block = first;
        long read = block.length;
        while (isAscii(block)) {
            block = text.readNBytes(BLOCK);
            read += block.length;
            if (block.length == 0 || read > MAX_SCAN_BYTES) {
                return first;
            }
        }
        return block;
    }

    private static boolean isAscii(byte[] block) {
        for (byte b : block) {
            if (b <= 0) {
                return false;
            }
        }
        return true;
    }
}
