package org.steelworks.text.encoding;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Transcodes a stream to UTF-8. Undecodable input becomes the byte 0xFF, which is invalid in UTF-8, so that readers
 * detect the error in the right record. Not thread-safe.
 */
public final class Transcoded extends InputStream {
    private static final byte BROKEN = (byte) 0xFF;
    private static final int BUFFER = 1 << 15;

    private final InputStream in;
    private final CharsetDecoder decoder;
    private final CharsetEncoder encoder = StandardCharsets.UTF_8.newEncoder();
    private final ByteBuffer packed = ByteBuffer.allocate(BUFFER).limit(0);
    private final CharBuffer characters = CharBuffer.allocate(BUFFER);
    private final ByteBuffer ready = ByteBuffer.allocate(4 * BUFFER).limit(0);
    private boolean ended;

    private Transcoded(InputStream in, Encoding encoding) {
        this.in = in;
        this.decoder = encoding.charset().newDecoder();
    }

    /** Returns a UTF-8 view of the stream, or {@code in} itself if it is already UTF-8. */
    public static InputStream of(InputStream in, Encoding encoding) {
        return encoding == Encoding.UTF_8 ? in : new Transcoded(in, encoding);
    }

    @Override
    public int read() throws IOException {
        return ready.hasRemaining() || fill() ? ready.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!ready.hasRemaining() && !fill()) {
            return -1;
        }
        int read = Math.min(length, ready.remaining());
        ready.get(into, from, read);
        return read;
    }

    @Override
    public int available() {
        return ready.remaining();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    private boolean fill() throws IOException {
        ready.clear();
        while (ready.position() == 0 && !(ended && !packed.hasRemaining())) {
            readMore();
            CoderResult result = decoder.decode(packed, characters, ended);
            characters.flip();
            encoder.encode(characters, ready, false);
            characters.compact();
            if (result.isError()) {
                packed.position(packed.position() + result.length());
                ready.put(BROKEN);
            } else if (ended && result.isUnderflow() && packed.hasRemaining()) {
                packed.position(packed.limit());
                ready.put(BROKEN);
            }
        }
        ready.flip();
        return ready.hasRemaining();
    }

    private void readMore() throws IOException {
        packed.compact();
        if (!ended && packed.hasRemaining()) {
            int read = in.read(packed.array(), packed.position(), packed.remaining());
            ended = read < 0;
            packed.position(packed.position() + Math.max(0, read));
        }
        packed.flip();
    }
}
