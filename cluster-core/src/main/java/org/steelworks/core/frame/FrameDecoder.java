package org.steelworks.core.frame;

import org.agrona.DirectBuffer;
import org.steelworks.core.frame.sbe.DataFrameDecoder;
import org.steelworks.core.frame.sbe.Form;
import org.steelworks.core.frame.sbe.MessageHeaderDecoder;

/**
 * Decodes and fully validates frames written by {@link FrameEncoder}. Malformed input yields a {@link FrameRejection},
 * never an exception. The accessors describe the frame just accepted. Not thread-safe.
 */
public final class FrameDecoder {
    private final MessageHeaderDecoder messageHeader = new MessageHeaderDecoder();
    private final DataFrameDecoder frame = new DataFrameDecoder();
    private final FrameChecksum checksum = new FrameChecksum();
    private FrameKey key;
    private long totalLength;
    private long payloadOffset;
    private int chunkLength;
    private boolean isLocation;

    /** Decodes a frame, and returns {@link FrameRejection#NONE} if it is valid. */
    public FrameRejection decode(DirectBuffer buffer, int offset, int length) {
        FrameRejection refusal = checkHeader(buffer, offset, length);
        if (refusal != FrameRejection.NONE) {
            return refusal;
        }
        long actualChecksum =
                checksum.compute(buffer, offset, length, FrameEncoder.CHECKSUM_OFFSET, FrameEncoder.CHECKSUM_END);
        if (actualChecksum != frame.checksum()) {
            return FrameRejection.CHECKSUM;
        }
        FrameKind kind = FrameKind.ofCode(frame.kindRaw());
        short form = frame.formRaw();
        isLocation = form == Form.PLACE.value();
        if (kind == null || (!isLocation && form != Form.BYTES.value())) {
            return FrameRejection.KIND;
        }
        if (!checkBounds(kind, length)) {
            return FrameRejection.BOUNDS;
        }
        if (key == null || !sameKey(kind)) {
            key = new FrameKey(
                    kind,
                    frame.runTag(),
                    frame.generation(),
                    frame.step(),
                    frame.sender(),
                    frame.bucket(),
                    frame.nodeLevel(),
                    frame.nodeIndex(),
                    frame.leaf());
        }
        return FrameRejection.NONE;
    }

    /** Returns the item's key. Consecutive chunks of an item share one instance. */
    public FrameKey key() {
        return key;
    }

    /** Returns the item's size in bytes, which always fits in one buffer. */
    public int totalLength() {
        return (int) totalLength;
    }

    /** Returns the chunk's byte offset in the item. */
    public long payloadOffset() {
        return payloadOffset;
    }

    /** Returns the chunk's size in bytes. The chunk starts {@link FrameEncoder#HEADER_LENGTH} bytes into the frame. */
    public int chunkLength() {
        return chunkLength;
    }

    /** Whether the chunk is a {@link LocationFrame} instead of item data. */
    public boolean isLocation() {
        return isLocation;
    }

    private FrameRejection checkHeader(DirectBuffer buffer, int offset, int length) {
        if (length < FrameEncoder.HEADER_LENGTH) {
            return FrameRejection.SHORT;
        }
        messageHeader.wrap(buffer, offset);
        if (messageHeader.schemaId() != DataFrameDecoder.SCHEMA_ID
                || messageHeader.templateId() != DataFrameDecoder.TEMPLATE_ID) {
            return FrameRejection.FOREIGN;
        }
        if (messageHeader.version() != DataFrameDecoder.SCHEMA_VERSION
                || messageHeader.blockLength() != DataFrameDecoder.BLOCK_LENGTH) {
            return FrameRejection.VERSION;
        }
        frame.wrapAndApplyHeader(buffer, offset, messageHeader);
        return FrameRejection.NONE;
    }

    private boolean checkBounds(FrameKind kind, int length) {
        totalLength = frame.totalLength();
        payloadOffset = frame.payloadOffset();
        chunkLength = frame.chunkLength();
        if (chunkLength != length - FrameEncoder.HEADER_LENGTH
                || payloadOffset < 0
                || totalLength < 0
                || totalLength > kind.maxLength()) {
            return false;
        }
        if (isLocation) {
            return payloadOffset == 0 && chunkLength == LocationFrame.LENGTH;
        }
        return payloadOffset <= totalLength - chunkLength && (chunkLength > 0 || totalLength == 0);
    }

    private boolean sameKey(FrameKind kind) {
        return key.kind() == kind
                && key.runTag() == frame.runTag()
                && key.generation() == frame.generation()
                && key.step() == frame.step()
                && key.sender() == frame.sender()
                && key.bucket() == frame.bucket()
                && key.nodeLevel() == frame.nodeLevel()
                && key.nodeIndex() == frame.nodeIndex()
                && key.leaf() == frame.leaf();
    }
}
