package org.steelworks.ops.run.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyRecord;

/**
 * One line of a reply file: {@code {"step":…,"samples":…,"entry":…,"checksum":…}}. The checksum covers the bytes
 * before its field.
 */
record ReplyLine(ReplyKey key, String entry) {
    /** The maximum length without the line break. */
    static final int MAX_BYTES = ReplyRecord.MAX_ENTRY_BYTES + 256;

    private static final Pattern HEAD =
            Pattern.compile("\\{\"step\":([0-9]{1,18}),\"samples\":\"([0-9a-f]{32})\",\"entry\":");
    private static final int MAX_HEAD_BYTES = 100;
    private static final int TAIL_BYTES = tail(new byte[0], 0).length;

    /** Returns the line with its line break. */
    ByteBuffer encode() {
        String head =
                "{\"step\":" + key.step() + ",\"samples\":\"" + key.samples().hex() + "\",\"entry\":";
        byte[] body = (head + entry).getBytes(UTF_8);
        if (body.length - head.length() > ReplyRecord.MAX_ENTRY_BYTES || entry.indexOf('\n') >= 0) {
            throw new IllegalArgumentException("an entry of step " + key.step() + " must be one line of at most "
                    + ReplyRecord.MAX_ENTRY_BYTES + " bytes");
        }
        return ByteBuffer.allocate(body.length + TAIL_BYTES + 1)
                .put(body)
                .put(tail(body, body.length))
                .put((byte) '\n')
                .flip();
    }

    /** Parses a line without its line break. Returns empty if it is damaged. */
    static Optional<ReplyLine> decode(byte[] line) {
        int end = line.length - TAIL_BYTES;
        if (end < 0 || !Arrays.equals(line, end, line.length, tail(line, end), 0, TAIL_BYTES)) {
            return Optional.empty();
        }
        Matcher head = HEAD.matcher(new String(line, 0, Math.min(end, MAX_HEAD_BYTES), ISO_8859_1));
        return head.lookingAt()
                ? Optional.of(new ReplyLine(
                        new ReplyKey(Long.parseLong(head.group(1)), Digest128.parse(head.group(2))),
                        new String(line, head.end(), end - head.end(), UTF_8)))
                : Optional.empty();
    }

    private static byte[] tail(byte[] body, int length) {
        return (",\"checksum\":\""
                        + Digest128.of(ByteBuffer.wrap(body, 0, length)).hex() + "\"}")
                .getBytes(UTF_8);
    }
}
