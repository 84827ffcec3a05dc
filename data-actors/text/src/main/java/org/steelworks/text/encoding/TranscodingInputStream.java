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
public final class TranscodingInputStream extends InputStream {
    private static final byte INVALID_BYTE = (byte) 0xFF;
    private static final int BUFFER = 1 << 15;

    private final InputStream in;
    private final CharsetDecoder decoder;
    private final CharsetEncoder encoder = StandardCharsets.UTF_8.newEncoder();
    private final ByteBuffer input = ByteBuffer.allocate(BUFFER).limit(0);
    private final CharBuffer characters = CharBuffer.allocate(BUFFER);
    private final ByteBuffer output = ByteBuffer.allocate(4 * BUFFER).limit(0);
    private boolean endOfInput;

    private TranscodingInputStream(InputStream in, Encoding encoding) {
        this.in = in;
        this.decoder = encoding.charset().newDecoder();
    }

    /** Returns a UTF-8 view of the stream, or {@code in} itself if it is already UTF-8. */
    public static InputStream of(InputStream in, Encoding encoding) {
        return encoding == Encoding.UTF_8 ? in : new TranscodingInputStream(in, encoding);
    }

    @Override
    public int read() throws IOException {
        return output.hasRemaining() || fill() ? output.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] destination, int from, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!output.hasRemaining() && !fill()) {
            return -1;
        }
        int read = Math.min(length, output.remaining());
        output.get(destination, from, read);
        return read;
    }

    @Override
    public int available() {
        return output.remaining();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    private boolean fill() throws IOException {
        output.clear();
        while (output.position() == 0 && !(endOfInput && !input.hasRemaining())) {
            readMore();
            CoderResult result = decoder.decode(input, characters, endOfInput);
            characters.flip();
            encoder.encode(characters, output, false);
            characters.compact();
            if (result.isError()) {
                input.position(input.position() + result.length());
                output.put(INVALID_BYTE);
            } else if (endOfInput && result.isUnderflow() && input.hasRemaining()) {
                input.position(input.limit());
                output.put(INVALID_BYTE);
            }
        }
        output.flip();
        return output.hasRemaining();
    }

    private void readMore() throws IOException {
        input.compact();
        if (!endOfInput && input.hasRemaining()) {
            int read = in.read(input.array(), input.position(), input.remaining());
            endOfInput = read < 0;
            input.position(input.position() + Math.max(0, read));
        }
        input.flip();
    }
}
