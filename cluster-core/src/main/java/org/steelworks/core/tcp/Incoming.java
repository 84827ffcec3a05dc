package org.steelworks.core.tcp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.steelworks.core.frame.FrameKind;

/**
 * The receiving end of an authenticated connection. At an item's first record, reading pauses until the thread that
 * owns the {@link TcpTransport} supplies a destination buffer. Acknowledgements carry the total number of bytes read.
 * Any invalid input closes the connection.
 */
final class Incoming extends Connection {
    /** A scratch buffer for discarded bodies. */
    private static final ThreadLocal<ByteBuffer> DISCARD =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(RecordHeader.MAX_BODY));

    private final Arrivals arrivals;
    private final RecordSeal seal;
    private final ByteBuffer headerBytes = ByteBuffer.allocate(RecordHeader.LENGTH);
    private final ByteBuffer acknowledgement = ByteBuffer.allocate(Long.BYTES).limit(0);
    /**
     * The partially received items. Slot 0 holds step data, and slot 1 holds optimizer state, whose transfer step data
     * can preempt.
     */
    private final Arrival[] unfinished = new Arrival[2];

    private ByteBuffer sealedBody;
    private long records;
    /** The header of the record whose body is being read, or null. */
    private RecordHeader header;

    private int bodyBytes;
    private boolean waitsForOwner;
    private long consumed;
    private long acknowledged;
    private long consumedAtTick;
    private int idleTicks;

    /** @param seal the record cipher, or null if encryption is off */
    Incoming(IoThread thread, Arrivals arrivals, RecordSeal seal) {
        super(thread);
        this.arrivals = arrivals;
        this.seal = seal;
    }

    void start(SocketChannel socket) throws IOException {
        boolean admitted = arrivals.admit();
        attach(socket, SelectionKey.OP_READ);
        if (!admitted) {
            throw new IOException("this worker has as many connections as steel.aeron.stream-sessions allows");
        }
    }

    @Override
    public void onReady() throws IOException {
        for (int i = 0; i < BURST && !waitsForOwner; i++) {
            if ((header == null && !readHeader()) || !readBody()) {
                return;
            }
            endRecord();
        }
    }

    private int slot() {
        return header.key().kind() == FrameKind.STATE ? 1 : 0;
    }

    /** Returns whether the body can be read now. */
    private boolean readHeader() throws IOException {
        consumed += read(headerBytes);
        if (headerBytes.hasRemaining()) {
            return false;
        }
        header = RecordHeader.decode(headerBytes.clear().array(), records++, seal);
        bodyBytes = 0;
        Arrival previous = unfinished[slot()];
        if (header.offset() > 0) {
            if (previous == null
                    || !previous.key.equals(header.key())
                    || previous.total != header.total()
                    || previous.received != header.offset()) {
                throw new IOException("a record does not continue its item");
            }
            return true;
        }
        if (previous != null) {
            // The sender cancelled the previous item.
            arrivals.ended(previous, false);
        }
        unfinished[slot()] = new Arrival(header.key(), header.total());
        waitsForOwner = true;
        waitFor(0);
        arrivals.offer(unfinished[slot()], () -> thread.execute(this, this::resume));
        return false;
    }

    private void resume() throws IOException {
        if (!isClosed()) {
            waitsForOwner = false;
            waitFor(SelectionKey.OP_READ);
            onReady();
        }
    }

    /** Returns whether the body is complete and verified, or was skipped. */
    private boolean readBody() throws IOException {
        Arrival arrival = unfinished[slot()];
        int length = seal == null ? header.length() : RecordSeal.sealedLength(header.length());
        synchronized (arrival) {
            ByteBuffer part = arrival.part(header.offset(), header.length());
            int bytes = read(target(part, length));
            consumed += bytes;
            bodyBytes += bytes;
            if (part != null && bytes > 0) {
                arrivals.progressed();
            }
            if (part != null && bodyBytes == length) {
                verify(part.clear());
            }
        }
        return bodyBytes == length;
    }

    private ByteBuffer target(ByteBuffer part, int length) {
        if (part == null) {
            return DISCARD.get().clear().limit(Math.min(RecordHeader.MAX_BODY, length - bodyBytes));
        }
        if (seal == null) {
            return part.position(bodyBytes);
        }
        if (sealedBody == null) {
            sealedBody = ByteBuffer.allocateDirect(RecordSeal.sealedLength(RecordHeader.MAX_BODY));
        }
        return sealedBody.limit(length).position(bodyBytes);
    }

    private void verify(ByteBuffer part) throws IOException {
        if (seal != null) {
            seal.openBody(sealedBody.flip(), part);
        } else if (RecordHeader.checksum(part) != header.checksum()) {
            throw new IOException("a record is damaged");
        }
    }

    private void endRecord() throws IOException {
        Arrival arrival = unfinished[slot()];
        arrival.received += header.length();
        if (header.isLast()) {
            unfinished[slot()] = null;
            arrivals.ended(arrival, true);
            acknowledge();
        }
        header = null;
    }

    private void acknowledge() throws IOException {
        if (!acknowledgement.hasRemaining() && acknowledged < consumed) {
            acknowledged = consumed;
            acknowledgement.clear().putLong(consumed).flip();
        }
        if (acknowledgement.hasRemaining()) {
            channel().write(acknowledgement);
        }
    }

    @Override
    public void onTick() throws IOException {
        acknowledge();
        boolean expects = !waitsForOwner && (isWanted(unfinished[0]) || isWanted(unfinished[1]));
        idleTicks = expects && consumed == consumedAtTick ? idleTicks + 1 : 0;
        consumedAtTick = consumed;
        if (idleTicks >= STALL_TICKS) {
            throw new IOException("the connection stalled in the middle of an item");
        }
    }

    private static boolean isWanted(Arrival arrival) {
        return arrival != null && arrival.isWanted();
    }

    @Override
    void onClosed(String reason) {
        for (Arrival arrival : unfinished) {
            if (arrival != null) {
                arrivals.ended(arrival, false);
            }
        }
        arrivals.leave();
    }
}
