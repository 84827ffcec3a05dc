package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.core.frame.sbe.MessageHeaderDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderEncoder;
import org.steelworks.core.frame.sbe.PlaceDecoder;
import org.steelworks.core.frame.sbe.PlaceEncoder;

/**
 * The location of an item in the shared memory of another local process.
 *
 * @param pid the owning process
 * @param processStartTicks that process's start time, in clock ticks since boot
 * @param fileNumber the file's number within that process
 * @param offset the item's byte offset in the file
 * @param fileVersion the file's version; the item is valid until it changes
 */
public record LocationFrame(long pid, long processStartTicks, int fileNumber, long offset, long fileVersion) {
    /** The encoded size in bytes. */
    public static final int LENGTH = MessageHeaderEncoder.ENCODED_LENGTH + PlaceEncoder.BLOCK_LENGTH;

    public LocationFrame {
        if (pid < 0 || processStartTicks < 0 || fileNumber < 0 || offset < 0) {
            throw new IllegalArgumentException("process " + pid + " started at " + processStartTicks + ", file "
                    + fileNumber + ", byte " + offset + " is not a valid location");
        }
    }

    /** Encodes this payload into a new buffer, ready for reading. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(LENGTH);
        new PlaceEncoder()
                .wrapAndApplyHeader(new UnsafeBuffer(bytes), 0, new MessageHeaderEncoder())
                .pid(pid)
                .start(processStartTicks)
                .firstByte(offset)
                .edition(fileVersion)
                .file(fileNumber);
        return bytes;
    }

    /** Decodes the buffer's remaining bytes. Returns empty if they are malformed. */
    public static Optional<LocationFrame> decode(ByteBuffer bytes) {
        PayloadBytes payload = PayloadBytes.of(bytes);
        if (!payload.hasHeader(PlaceDecoder.SCHEMA_ID, PlaceDecoder.TEMPLATE_ID, PlaceDecoder.BLOCK_LENGTH)
                || !payload.endsAt(LENGTH)) {
            return Optional.empty();
        }
        PlaceDecoder decoder = new PlaceDecoder().wrapAndApplyHeader(payload.buffer(), 0, new MessageHeaderDecoder());
        if (decoder.pid() < 0 || decoder.start() < 0 || decoder.file() < 0 || decoder.firstByte() < 0) {
            return Optional.empty();
        }
        return Optional.of(new LocationFrame(
                decoder.pid(), decoder.start(), decoder.file(), decoder.firstByte(), decoder.edition()));
    }
}
