package org.steelworks.core.frame;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The payload of {@link FrameKind#ROUTES}. Sent to a router, it names the routers to which that one must keep streams
 * open. In the answer to a worker, it names those that read their streams. All numbers are little-endian.
 *
 * <pre>
 * i32 inbound streams   u16 count, and for each address an u16 length and that many ASCII characters
 * </pre>
 *
 * @param routers addresses of the form {@code host:port}
 * @param inboundStreams in an answer, the number of streams that the router receives from other machines; otherwise 0
 */
public record RoutesFrame(List<String> routers, int inboundStreams) {
    /** The encoded size of the longest host name with a port. */
    static final int MAX_ADDRESS_BYTES = Short.BYTES + 255 + ":65535".length();

    /** The maximum encoded size in bytes: 4,096 routers with the longest names. */
    static final int MAX_LENGTH = Integer.BYTES + Short.BYTES + 4096 * MAX_ADDRESS_BYTES;

    public RoutesFrame {
        routers = List.copyOf(routers);
        PayloadBytes.checkGroupSize("routers", routers.size());
    }

    /** Encodes this payload into a new buffer, ready for reading. */
    public ByteBuffer encode() {
        int addressBytes = routers.stream().mapToInt(RoutesFrame::addressBytes).sum();
        ByteBuffer bytes =
                ByteBuffer.allocate(Integer.BYTES + Short.BYTES + addressBytes).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(inboundStreams).putShort((short) routers.size());
        routers.forEach(router -> putAddress(bytes, router));
        return bytes.flip();
    }

    /** Decodes the buffer's remaining bytes. Returns empty if they are malformed. */
    public static Optional<RoutesFrame> decode(ByteBuffer payload) {
        ByteBuffer bytes = payload.slice().order(ByteOrder.LITTLE_ENDIAN);
        try {
            int inboundStreams = bytes.getInt();
            List<String> routers = new ArrayList<>();
            for (int left = Short.toUnsignedInt(bytes.getShort()); left > 0; left--) {
                routers.add(getAddress(bytes));
            }
            return bytes.hasRemaining() ? Optional.empty() : Optional.of(new RoutesFrame(routers, inboundStreams));
        } catch (BufferUnderflowException e) {
            return Optional.empty();
        }
    }

    static int addressBytes(String address) {
        return Short.BYTES + address.length();
    }

    static void putAddress(ByteBuffer bytes, String address) {
        bytes.putShort((short) address.length()).put(address.getBytes(StandardCharsets.US_ASCII));
    }

    static String getAddress(ByteBuffer bytes) {
        byte[] characters = new byte[Short.toUnsignedInt(bytes.getShort())];
        bytes.get(characters);
        return new String(characters, StandardCharsets.US_ASCII);
    }
}
