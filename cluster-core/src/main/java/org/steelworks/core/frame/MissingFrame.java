package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.core.frame.sbe.GroupSizeEncodingDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderEncoder;
import org.steelworks.core.frame.sbe.MissingDecoder;
import org.steelworks.core.frame.sbe.MissingEncoder;

/**
 * The payload of {@link FrameKind#MISSING}: a request to resend items.
 *
 * @param items the missing items, at most {@link #MAX_ITEMS}
 */
public record MissingFrame(List<FrameKey> items) {
    /** The maximum number of items in one request. Further items need another request. */
    public static final int MAX_ITEMS = PayloadBytes.MAX_GROUP_ENTRIES;

    /** The maximum encoded size in bytes. */
    static final int MAX_LENGTH = length(MAX_ITEMS);

    public MissingFrame {
        items = List.copyOf(items);
        PayloadBytes.checkGroupSize("items", items.size());
    }

    private static int length(int items) {
        return MessageHeaderEncoder.ENCODED_LENGTH
                + MissingEncoder.BLOCK_LENGTH
                + GroupSizeEncodingDecoder.ENCODED_LENGTH
                + items * MissingDecoder.ItemsDecoder.sbeBlockLength();
    }

    /** Encodes this payload into a new buffer, ready for reading. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(length(items.size()));
        MissingEncoder.ItemsEncoder item = new MissingEncoder()
                .wrapAndApplyHeader(new UnsafeBuffer(bytes), 0, new MessageHeaderEncoder())
                .itemsCount(items.size());
        for (FrameKey key : items) {
            item.next()
                    .runTag(key.runTag())
                    .generation(key.generation())
                    .step(key.step())
                    .sender(key.sender())
                    .bucket(key.bucket())
                    .nodeLevel(key.nodeLevel())
                    .nodeIndex(key.nodeIndex())
                    .leaf(key.leaf())
                    .kind(key.kind().wireKind());
        }
        return bytes;
    }

    /** Decodes the buffer's remaining bytes. Returns empty if they are malformed. */
    public static Optional<MissingFrame> decode(ByteBuffer bytes) {
        PayloadBytes payload = PayloadBytes.of(bytes);
        int block = MessageHeaderDecoder.ENCODED_LENGTH + MissingDecoder.BLOCK_LENGTH;
        if (!payload.hasHeader(MissingDecoder.SCHEMA_ID, MissingDecoder.TEMPLATE_ID, MissingDecoder.BLOCK_LENGTH)
                || !payload.endsAt(payload.groupEnd(block, MissingDecoder.ItemsDecoder.sbeBlockLength()))) {
            return Optional.empty();
        }
        MissingDecoder.ItemsDecoder item = new MissingDecoder()
                .wrapAndApplyHeader(payload.buffer(), 0, new MessageHeaderDecoder())
                .items();
        List<FrameKey> items = new ArrayList<>(item.count());
        while (item.hasNext()) {
            item.next();
            FrameKind kind = FrameKind.ofCode(item.kindRaw());
            if (kind == null) {
                return Optional.empty();
            }
            items.add(key(kind, item));
        }
        return Optional.of(new MissingFrame(items));
    }

    private static FrameKey key(FrameKind kind, MissingDecoder.ItemsDecoder item) {
        return new FrameKey(
                kind,
                item.runTag(),
                item.generation(),
                item.step(),
                item.sender(),
                item.bucket(),
                item.nodeLevel(),
                item.nodeIndex(),
                item.leaf());
    }
}
