package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;

/** An input stream that implements single-byte reads through the bulk read method. */
abstract class BlockStream extends InputStream {
    @Override
    public final int read() throws IOException {
        byte[] single = new byte[1];
        return read(single, 0, 1) < 0 ? -1 : single[0] & 0xFF;
    }

    @Override
    public abstract int read(byte[] into, int from, int length) throws IOException;
}
