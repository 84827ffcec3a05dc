package org.steelworks.core.tcp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The sending end of a connection. It takes an item from its link whenever its socket has room. Step data
 * preempts optimizer state at record boundaries. An item is complete when the receiver has acknowledged its last byte. Acknowledgements are not
 * authenticated, because a forged one only causes a retransmission.
 */
final class OutboundConnection extends Connection {
    private static final int CONNECT_SECONDS = 3;

    /** Called on the connection's thread. */
    interface Observer {
        /** Removes and returns the oldest waiting item of optimizer state or of step data, or returns null. */
        OutboundItem take(boolean optimizerState);

        void onOpen(long roundTripNs);

        void onDelivered(OutboundItem item, long roundTripNs);

        void onClosed(String reason);
    }

    private enum State {
        CONNECTING,
        AWAITING_GREETING,
        AWAITING_ANSWER,
        OPEN
    }

    private final Handshake handshake;
    private final Observer observer;
    private final LongSupplier nanoClock;
    private final AtomicBoolean writeScheduled = new AtomicBoolean();
    private final Deque<OutboundItem> unacknowledged = new ArrayDeque<>();

    private State state = State.CONNECTING;
    private ByteBuffer input = ByteBuffer.allocate(Handshake.GREETING_BYTES);
    private RecordCipher cipher;
    private ByteBuffer encryptedBody;
    /** Header and body of the record that is being written, or null. */
    private ByteBuffer[] record;

    private OutboundItem stepItem;
    private OutboundItem stateItem;
    /** The time of the handshake's last message. */
    private long askedNs;

    private long connectNs;
    private long recordCount;
    private long bytesProduced;
    private long bytesAcknowledged;
    private int idleTicks;

    OutboundConnection(IoThread thread, Handshake handshake, Observer observer, LongSupplier nanoClock) {
        super(thread);
        this.nanoClock = nanoClock;
        this.handshake = handshake;
        this.observer = observer;
    }

    /** Starts connecting. Thread-safe. */
    void connect(InetSocketAddress address) {
        thread.execute(this, () -> {
            if (isClosed()) {
                return;
            }
            if (address.isUnresolved()) {
                throw new IOException("the name cannot be resolved");
            }
            attach(SocketChannel.open(), SelectionKey.OP_CONNECT);
            askedNs = nanoClock.getAsLong();
            channel().connect(address);
            onReady();
        });
    }

    /** Closes the connection asynchronously. Thread-safe. */
    void disconnect() {
        thread.execute(this, () -> close("the link is not needed any more"));
    }

    /** Signals that an item is waiting. Thread-safe. */
    void wake() {
        if (writeScheduled.compareAndSet(false, true)) {
            thread.execute(this, () -> {
                writeScheduled.set(false);
                if (state == State.OPEN && !isClosed()) {
                    write();
                }
            });
        }
    }

    @Override
    public void onReady() throws IOException {
        if (state == State.CONNECTING) {
            if (!channel().finishConnect()) {
                return;
            }
            connectNs = nanoClock.getAsLong() - askedNs;
            state = State.AWAITING_GREETING;
            setInterestOps(SelectionKey.OP_READ);
        }
        while (read(input) > 0 && !input.hasRemaining()) {
            onMessage();
        }
        if (state == State.OPEN) {
            write();
        }
    }

    private void onMessage() throws IOException {
        if (state == State.AWAITING_GREETING) {
            ByteBuffer request = handshake.request(input);
            askedNs = nanoClock.getAsLong();
            writeFully(request);
            input = ByteBuffer.allocate(Handshake.RESPONSE_BYTES);
            state = State.AWAITING_ANSWER;
        } else if (state == State.AWAITING_ANSWER) {
            long answerNs = nanoClock.getAsLong() - askedNs;
            handshake.verifyResponse(input);
            cipher = handshake.createCipher();
            input = ByteBuffer.allocate(Long.BYTES);
            state = State.OPEN;
            idleTicks = 0;
            observer.onOpen(Math.min(connectNs, answerNs));
        } else {
            onAcknowledged(input.clear().getLong(0));
        }
    }

    private void onAcknowledged(long bytes) throws IOException {
        if (bytes <= bytesAcknowledged || bytes > bytesProduced) {
            throw new IOException("an acknowledgement is damaged");
        }
        bytesAcknowledged = bytes;
        idleTicks = 0;
        while (!unacknowledged.isEmpty() && unacknowledged.peekFirst().endOffset <= bytes) {
            OutboundItem item = unacknowledged.removeFirst();
            observer.onDelivered(item, nanoClock.getAsLong() - item.endNs);
        }
    }

    private void write() throws IOException {
        for (int i = 0; i < MAX_RECORDS_PER_TURN; i++) {
            if (record == null && !nextRecord()) {
                setInterestOps(SelectionKey.OP_READ);
                return;
            }
            channel().write(record);
            if (record[0].hasRemaining() || record[1].hasRemaining()) {
                break;
            }
            record = null;
        }
        setInterestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE);
    }

    /** Returns false if nothing is queued. */
    private boolean nextRecord() {
        while (record == null) {
            stepItem = stepItem == null ? observer.take(false) : stepItem;
            if (stepItem != null) {
                stepItem = advance(stepItem);
                continue;
            }
            stateItem = stateItem == null ? observer.take(true) : stateItem;
            if (stateItem == null) {
                return false;
            }
            stateItem = advance(stateItem);
        }
        return true;
    }

    /** Returns the item if it has further records, or else null. */
    private OutboundItem advance(OutboundItem item) {
        return item.isCancelled() || buildRecord(item) ? null : item;
    }

    /**
     * Builds the item's next record, and returns whether it is the last one. An unencrypted body is sent directly from
     * the caller's buffer. If the item is later cancelled and overwritten, the receiver detects a checksum mismatch.
     */
    private boolean buildRecord(OutboundItem item) {
        int total = item.bytes.capacity();
        int length = Math.min(RecordHeader.MAX_BODY, total - item.sentBytes);
        ByteBuffer body = item.bytes.slice(item.sentBytes, length);
        int checksum = 0;
        if (cipher == null) {
            checksum = RecordHeader.checksum(body);
        } else {
            body = encrypt(body);
        }
        if (item.isCancelled()) {
            // The owner may have overwritten the bytes just read. Send an empty record, because its nonces are already
            // consumed.
            body.limit(0);
            length = 0;
            checksum = 0;
        }
        byte[] header =
                new RecordHeader(item.key, total, item.sentBytes, length, checksum).encode(recordCount++, cipher);
        record = new ByteBuffer[] {ByteBuffer.wrap(header), body};
        bytesProduced += header.length + body.remaining();
        item.sentBytes += length;
        if (item.sentBytes == total) {
            item.endOffset = bytesProduced;
            item.endNs = nanoClock.getAsLong();
            unacknowledged.addLast(item);
        }
        return item.sentBytes == total;
    }

    private ByteBuffer encrypt(ByteBuffer body) {
        if (encryptedBody == null) {
            encryptedBody = ByteBuffer.allocateDirect(RecordCipher.encryptedLength(RecordHeader.MAX_BODY));
        }
        cipher.encryptBody(recordCount, body, encryptedBody.clear());
        return encryptedBody.flip();
    }

    @Override
    public void onTick() throws IOException {
        boolean open = state == State.OPEN;
        idleTicks = open && bytesAcknowledged == bytesProduced ? 0 : idleTicks + 1;
        if (open && idleTicks >= STALL_TICKS) {
            throw new IOException("the connection stalled for " + STALL_SECONDS + " s");
        }
        if (idleTicks >= CONNECT_SECONDS * IoThread.TICKS_PER_SECOND) {
            throw new IOException("no answer within " + CONNECT_SECONDS + " s");
        }
    }

    @Override
    void onClosed(String reason) {
        observer.onClosed(reason);
    }
}
