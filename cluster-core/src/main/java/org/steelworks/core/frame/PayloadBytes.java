package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.core.frame.sbe.DataFrameDecoder;
import org.steelworks.core.frame.sbe.GroupSizeEncodingDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderDecoder;

/** Checks the lengths in an untrusted SBE payload against its actual size, before it is decoded. */
final class PayloadBytes {
    /** The maximum number of entries in a repeating group, whose count is a u16. */
    static final int MAX_GROUP_ENTRIES = GroupSizeEncodingDecoder.numInGroupMaxValue();

    private final UnsafeBuffer buffer;
    private final int length;

    private PayloadBytes(UnsafeBuffer buffer, int length) {
        this.buffer = buffer;
        this.length = length;
    }

    static PayloadBytes of(ByteBuffer bytes) {
        int length = bytes.remaining();
        return new PayloadBytes(new UnsafeBuffer(bytes, bytes.position(), length), length);
    }

    UnsafeBuffer buffer() {
        return buffer;
    }

    /** Whether the payload starts with this template's header and a complete fixed-size block. */
    boolean hasHeader(int schemaId, int templateId, int blockLength) {
        if (length < MessageHeaderDecoder.ENCODED_LENGTH + blockLength) {
            return false;
        }
        MessageHeaderDecoder header = new MessageHeaderDecoder().wrap(buffer, 0);
        return header.schemaId() == schemaId
                && header.templateId() == templateId
                && header.version() == DataFrameDecoder.SCHEMA_VERSION
                && header.blockLength() == blockLength;
    }

    /**
     * Returns the end offset of the group that starts at {@code offset} and has entries of {@code blockLength} bytes, or -1
     * if it is malformed.
     */
    int groupEnd(int offset, int blockLength) {
        int entriesOffset = offset + GroupSizeEncodingDecoder.ENCODED_LENGTH;
        if (offset < 0 || entriesOffset > length) {
            return -1;
        }
        GroupSizeEncodingDecoder size = new GroupSizeEncodingDecoder().wrap(buffer, offset);
        int end = entriesOffset + size.numInGroup() * blockLength;
        return size.blockLength() != blockLength || size.numInGroup() > MAX_GROUP_ENTRIES || end > length ? -1 : end;
    }

    boolean endsAt(int end) {
        return end == length;
    }

    /** @throws IllegalArgumentException if a group of {@code entries} cannot be written */
    static void checkGroupSize(String label, int entries) {
        if (entries > MAX_GROUP_ENTRIES) {
            throw new IllegalArgumentException(
                    entries + " " + label + " in one payload, at most " + MAX_GROUP_ENTRIES + " fit");
        }
    }
}
