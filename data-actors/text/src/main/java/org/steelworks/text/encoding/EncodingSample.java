package org.steelworks.text.encoding;

import java.io.IOException;
import java.io.InputStream;

/** The part of a text that says most about its encoding: the first that is not all ASCII. */
public final class EncodingSample {
    private static final int BLOCK = 1 << 16;
    /** English text may go on for long before its first quotation mark. */
    private static final long LOOKED_AT = 16L << 20;

    private EncodingSample() {}

    /** Up to 64 KiB that begin at a character; the text's beginning where all that is looked at is ASCII. */
    public static byte[] of(InputStream text) throws IOException {
        byte[] first = text.readNBytes(BLOCK);
        byte[] block = first;
        long read = block.length;
        while (isAscii(block)) {
            block = text.readNBytes(BLOCK);
            read += block.length;
            if (block.length == 0 || read > LOOKED_AT) {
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
