package org.steelworks.core.protocol;

import java.util.Arrays;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyRecord;

/** A part of an entry of the record of replies. A whole entry may exceed the largest message. */
@SuppressWarnings("ArrayRecordComponent")
public record ReplyChunk(Digest128 entry, int entryBytes, int offset, byte[] bytes) {
    /** It fits into Artery's default frame, and does not hold up heartbeats on a slow link. */
    public static final int MAX_BYTES = 128 << 10;

    public static ReplyChunk of(ReplyEntry entry, int offset) {
        int end = Math.min(entry.bytes().length, offset + MAX_BYTES);
        return new ReplyChunk(
                entry.digest(), entry.bytes().length, offset, Arrays.copyOfRange(entry.bytes(), offset, end));
    }

    public int end() {
        return offset + bytes.length;
    }

    public boolean isLast() {
        return end() == entryBytes;
    }

    public boolean isWithinLimits() {
        return entryBytes <= ReplyRecord.MAX_ENTRY_BYTES
                && bytes.length <= MAX_BYTES
                && offset >= 0
                && offset <= entryBytes
                && end() <= entryBytes;
    }
}
