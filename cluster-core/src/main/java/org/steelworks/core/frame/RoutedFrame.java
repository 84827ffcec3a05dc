package org.steelworks.core.frame;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The payload of {@link FrameKind#ROUTED}: one small item for several workers of one machine. It is unchanged on its
 * way from the sender through both routers to the recipients. All numbers are little-endian.
 *
 * <pre>
 * address (see {@link RoutesFrame})   u16 count, and an i32 for each recipient
 * u8 kind   u64 run tag   i64 generation   i64 step   i32 sender   i32 leaf   the item's bytes
 * </pre>
 *
 * @param router the address of the recipients' router
 * @param recipients the stream IDs of their inboxes
 * @param key the item's key, of a {@link FrameKind#isRouted routed} kind
 * @param item the item, from its position to its limit
 */
public record RoutedFrame(String router, List<Integer> recipients, FrameKey key, ByteBuffer item) {
    private static final int KEY_BYTES = 1 + 3 * Long.BYTES + 2 * Integer.BYTES;

    /** The maximum encoded size in bytes. */
    static final int MAX_LENGTH = length(
            RoutesFrame.MAX_ADDRESS_BYTES,
            PayloadBytes.MAX_GROUP_ENTRIES,
            Math.max(PreparedFrame.MAX_LENGTH, MissingFrame.MAX_LENGTH));

    public RoutedFrame {
        recipients = List.copyOf(recipients);
        PayloadBytes.checkGroupSize("recipients", recipients.size());
        if (!key.kind().isRouted()) {
            throw new IllegalArgumentException("routers do not forward " + key);
        }
    }

    private static int length(int addressBytes, int recipients, int itemBytes) {
        return addressBytes + Short.BYTES + recipients * Integer.BYTES + KEY_BYTES + itemBytes;
    }

    /** Encodes this payload into a new buffer, ready for reading. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(
                        length(RoutesFrame.addressBytes(router), recipients.size(), item.remaining()))
                .order(ByteOrder.LITTLE_ENDIAN);
        RoutesFrame.putAddress(bytes, router);
        bytes.putShort((short) recipients.size());
        recipients.forEach(bytes::putInt);
        bytes.put((byte) key.kind().code())
                .putLong(key.runTag())
                .putLong(key.generation())
                .putLong(key.step());
        return bytes.putInt(key.sender())
                .putInt(key.leaf())
                .put(item.duplicate())
                .flip();
    }

    /** Decodes the buffer's remaining bytes without copying the item. Returns empty if they are malformed. */
    public static Optional<RoutedFrame> decode(ByteBuffer payload) {
        ByteBuffer bytes = payload.slice().order(ByteOrder.LITTLE_ENDIAN);
        try {
            String router = RoutesFrame.getAddress(bytes);
            List<Integer> recipients = new ArrayList<>();
            for (int left = Short.toUnsignedInt(bytes.getShort()); left > 0; left--) {
                recipients.add(bytes.getInt());
            }
            FrameKind kind = FrameKind.ofCode(bytes.get());
            if (kind == null || !kind.isRouted()) {
                return Optional.empty();
            }
            FrameKey key = new FrameKey(
                    kind,
                    bytes.getLong(),
                    bytes.getLong(),
                    bytes.getLong(),
                    bytes.getInt(),
                    FrameKey.NONE,
                    FrameKey.NONE,
                    FrameKey.NONE,
                    bytes.getInt());
            return Optional.of(new RoutedFrame(router, recipients, key, bytes.slice()));
        } catch (BufferUnderflowException e) {
            return Optional.empty();
        }
    }
}
