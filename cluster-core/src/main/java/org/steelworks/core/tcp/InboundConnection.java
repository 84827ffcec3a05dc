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
final class InboundConnection extends Connection {
    /** A scratch buffer for discarded bodies. */
    private static final ThreadLocal<ByteBuffer> DISCARD =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(RecordHeader.MAX_BODY));

    private final IncomingTransfers arrivals;
    private final RecordCipher cipher;
    private final ByteBuffer headerBytes = ByteBuffer.allocate(RecordHeader.LENGTH);
    private final ByteBuffer acknowledgement = ByteBuffer.allocate(Long.BYTES).limit(0);
    /**
     * The partially received items. Slot 0 holds step data, and slot 1 holds optimizer state, whose transfer step data
     * can preempt.
     */
    private final IncomingTransfer[] partialItems = new IncomingTransfer[2];

    private ByteBuffer encryptedBody;
    private long recordCount;
    /** The header of the record whose body is being read, or null. */
    private RecordHeader header;

    private int bodyBytes;
    private boolean awaitingBuffer;
    private long bytesRead;
    private long bytesAcknowledged;
    private long bytesReadAtLastTick;
    private int idleTicks;

    /** @param cipher the record cipher, or null if encryption is off */
    InboundConnection(IoThread thread, IncomingTransfers arrivals, RecordCipher cipher) {
        super(thread);
        this.arrivals = arrivals;
        this.cipher = cipher;
    }

    void start(SocketChannel socket) throws IOException {
        boolean admitted = arrivals.registerConnection();
        attach(socket, SelectionKey.OP_READ);
        if (!admitted) {
            throw new IOException("this worker has as many connections as steel.aeron.stream-sessions allows");
        }
    }

    @Override
    public void onReady() throws IOException {
        for (int i = 0; i < MAX_RECORDS_PER_TURN && !awaitingBuffer; i++) {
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
        bytesRead += read(headerBytes);
        if (headerBytes.hasRemaining()) {
            return false;
        }
        header = RecordHeader.decode(headerBytes.clear().array(), recordCount++, cipher);
        bodyBytes = 0;
        IncomingTransfer previous = partialItems[slot()];
        if (header.offset() > 0) {
            if (previous == null
                    || !previous.key.equals(header.key())
                    || previous.totalBytes != header.total()
                    || previous.receivedBytes != header.offset()) {
                throw new IOException("a record does not continue its item");
            }
            return true;
        }
        if (previous != null) {
            // The sender cancelled the previous item.
            arrivals.onTransferEnded(previous, false);
        }
        partialItems[slot()] = new IncomingTransfer(header.key(), header.total());
        awaitingBuffer = true;
        setInterestOps(0);
        arrivals.requestBuffer(partialItems[slot()], () -> thread.execute(this, this::resume));
        return false;
    }

    private void resume() throws IOException {
        if (!isClosed()) {
            awaitingBuffer = false;
            setInterestOps(SelectionKey.OP_READ);
            onReady();
        }
    }

    /** Returns whether the body is complete and verified, or was skipped. */
    private boolean readBody() throws IOException {
        IncomingTransfer arrival = partialItems[slot()];
        int length = cipher == null ? header.length() : RecordCipher.encryptedLength(header.length());
        synchronized (arrival) {
            ByteBuffer destination = arrival.slice(header.offset(), header.length());
            int bytes = read(readBuffer(destination, length));
            bytesRead += bytes;
            bodyBytes += bytes;
            if (destination != null && bytes > 0) {
                arrivals.recordRead();
            }
            if (destination != null && bodyBytes == length) {
                verify(destination.clear());
            }
        }
        return bodyBytes == length;
    }

    private ByteBuffer readBuffer(ByteBuffer destination, int length) {
        if (destination == null) {
            return DISCARD.get().clear().limit(Math.min(RecordHeader.MAX_BODY, length - bodyBytes));
        }
        if (cipher == null) {
            return destination.position(bodyBytes);
        }
        if (encryptedBody == null) {
            encryptedBody = ByteBuffer.allocateDirect(RecordCipher.encryptedLength(RecordHeader.MAX_BODY));
        }
        return encryptedBody.limit(length).position(bodyBytes);
    }

    private void verify(ByteBuffer destination) throws IOException {
        if (cipher != null) {
            cipher.decryptBody(encryptedBody.flip(), destination);
        } else if (RecordHeader.checksum(destination) != header.checksum()) {
            throw new IOException("a record is damaged");
        }
    }

    private void endRecord() throws IOException {
        IncomingTransfer arrival = partialItems[slot()];
        arrival.receivedBytes += header.length();
        if (header.isLast()) {
            partialItems[slot()] = null;
            arrivals.onTransferEnded(arrival, true);
            acknowledge();
        }
        header = null;
    }

    private void acknowledge() throws IOException {
        if (!acknowledgement.hasRemaining() && bytesAcknowledged < bytesRead) {
            bytesAcknowledged = bytesRead;
            acknowledgement.clear().putLong(bytesRead).flip();
        }
        if (acknowledgement.hasRemaining()) {
            channel().write(acknowledgement);
        }
    }

    @Override
    public void onTick() throws IOException {
        acknowledge();
        boolean expectsData = !awaitingBuffer && (isWanted(partialItems[0]) || isWanted(partialItems[1]));
        idleTicks = expectsData && bytesRead == bytesReadAtLastTick ? idleTicks + 1 : 0;
        bytesReadAtLastTick = bytesRead;
        if (idleTicks >= STALL_TICKS) {
            throw new IOException("the connection stalled in the middle of an item");
        }
    }

    private static boolean isWanted(IncomingTransfer arrival) {
        return arrival != null && arrival.hasBuffer();
    }

    @Override
    void onClosed(String reason) {
        for (IncomingTransfer arrival : partialItems) {
            if (arrival != null) {
                arrivals.onTransferEnded(arrival, false);
            }
        }
        arrivals.unregisterConnection();
    }
}
