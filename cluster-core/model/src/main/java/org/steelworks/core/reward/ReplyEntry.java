package org.steelworks.core.reward;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.steelworks.core.digest.Digest128;

/** An entry of a {@link ReplyRecord} in UTF-8, with the digest that identifies it among the entries of its key. */
@SuppressWarnings("ArrayRecordComponent")
public record ReplyEntry(Digest128 digest, byte[] bytes) {
    public static ReplyEntry of(byte[] bytes) {
        return new ReplyEntry(Digest128.of(ByteBuffer.wrap(bytes)), bytes);
    }

    /** UTF-8 cannot hold half a surrogate pair, so such a character becomes the JSON escape with the same meaning. */
    public static ReplyEntry of(String json) {
        byte[] bytes = json.getBytes(UTF_8);
        if (new String(bytes, UTF_8).equals(json)) {
            return of(bytes);
        }
        StringBuilder text = new StringBuilder(json.length());
        json.codePoints().forEach(point -> {
            if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                text.append('\\').append('u').append(Integer.toHexString(point));
            } else {
                text.appendCodePoint(point);
            }
        });
        return of(text.toString().getBytes(UTF_8));
    }

    public String text() {
        return new String(bytes, UTF_8);
    }
}
