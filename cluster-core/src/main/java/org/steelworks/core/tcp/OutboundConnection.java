package org.steelworks.core.tcp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.steelworks.core.frame.FrameKind;

/**
 * The sending end of a connection. Items are sent in FIFO order, except that step data preempts optimizer state at
 * record boundaries. An item is complete when the receiver has acknowledged its last byte. Acknowledgements are not
 * authenticated, because a forged one only causes a retransmission.
 */
final class OutboundConnection extends Connection {
    private static final int CONNECT_SECONDS = 3;

    /** Called on the connection's thread. */
    interface Observer {
        void onOpen();

        void onDelivered(OutboundItem item);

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
    private final Queue<OutboundItem> stepItems = new ConcurrentLinkedQueue<>();
    private final Queue<OutboundItem> stateItems = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean writeScheduled = new AtomicBoolean();
    private final Deque<OutboundItem> unacknowledged = new ArrayDeque<>();

    private State state = State.CONNECTING;
    private ByteBuffer input = ByteBuffer.allocate(Handshake.GREETING_BYTES);
    private RecordCipher cipher;
    private ByteBuffer encryptedBody;
    /** Header and body of the record that is being written, or null. */
    private ByteBuffer[] record;

    private long recordCount;
    private long bytesProduced;
    private long bytesAcknowledged;
    private int idleTicks;

    OutboundConnection(IoThread thread, Handshake handshake, Observer observer) {
        super(thread);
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
            channel().connect(address);
            onReady();
        });
    }

    /** Closes the connection asynchronously. Thread-safe. */
    void disconnect() {
        thread.execute(this, () -> close("the link is not needed any more"));
    }

    /** Queues an item. The connection must be open. Thread-safe. */
    void send(OutboundItem item) {
        (item.key.kind() == FrameKind.STATE ? stateItems : stepItems).add(item);
        if (writeScheduled.compareAndSet(false, true)) {
            thread.execute(this, () -> {
                writeScheduled.set(false);
                if (!isClosed()) {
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
            writeFully(handshake.request(input));
            input = ByteBuffer.allocate(Handshake.RESPONSE_BYTES);
            state = State.AWAITING_ANSWER;
        } else if (state == State.AWAITING_ANSWER) {
            handshake.verifyResponse(input);
            cipher = handshake.createCipher();
            input = ByteBuffer.allocate(Long.BYTES);
            state = State.OPEN;
            idleTicks = 0;
            observer.onOpen();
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
            observer.onDelivered(unacknowledged.removeFirst());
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
            Queue<OutboundItem> queue = stepItems.isEmpty() ? stateItems : stepItems;
            OutboundItem item = queue.peek();
            if (item == null) {
                return false;
            }
            if (item.isCancelled() || buildRecord(item)) {
                queue.remove();
            }
        }
        return true;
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
