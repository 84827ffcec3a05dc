package org.steelworks.core.aeron;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.exceptions.RegistrationException;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.frame.FrameKey;

/**
 * The Aeron publication and send queue for one peer. State transitions:
 *
 * <ul>
 *   <li>WAITING → OPENING when the backoff expires.
 *   <li>OPENING → OPEN when the driver accepts, or WAITING when it refuses.
 *   <li>OPEN → WAITING when the driver closes the publication, it reaches its maximum position, or it has no subscriber
 *       for too long.
 *   <li>Any state → CLOSED on disconnect.
 * </ul>
 */
final class PeerLink {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

    private enum State {
        WAITING,
        OPENING,
        OPEN,
        CLOSED
    }

    private final PeerId peer;

    private final StreamPlan.Route route;
    private final Aeron client;
    private final AeronSettings settings;
    private final DataPlaneCounters counters;
    private final SendQueue queue;
    private final ChunkWriter writer;

    private State state = State.WAITING;
    private ExclusivePublication publication;
    private long registrationId;
    private boolean connected;
    private boolean sending;
    private long retryAtNs;
    private long backoffNs;

    PeerLink(PeerId peer, StreamPlan.Route route, SenderContext context, long nowNs) {
        this.peer = peer;

        this.route = route;
        this.client = context.client();
        this.settings = context.settings();
        this.counters = context.counters();
        this.queue = new SendQueue(settings.maxQueuedItems());
        this.writer = new ChunkWriter(peer, context.faults(), counters, route.shared() ? null : context.cipher());
        this.backoffNs = settings.initialReopenBackoffNs();
        this.retryAtNs = nowNs;
    }

    /** Ends the backoff, because the peer is known to be back. */
    void retryNow(long nowNs) {
        if (state == State.WAITING) {
            retryAtNs = nowNs;
        }
    }

    boolean connected() {
        return state == State.OPEN && publication.isConnected();
    }

    int queued() {
        return queue.size();
    }

    SendResult send(PendingSend item, int maxChunks, long nowNs) {
        if (state == State.CLOSED) {
            return SendResult.CLOSED;
        }
        if (!connected()) {
            return SendResult.NOT_CONNECTED;
        }
        if (queue.contains(item.key())) {
            // The receiver requested an item again that is still queued on a slow link.
            item.finish(SendListener.Outcome.DROPPED);
            return SendResult.SENT;
        }
        if (!queue.offer(item)) {
            counters.add(Counter.BACK_PRESSURED, 1);
            return SendResult.BACK_PRESSURED;
        }
        sendQueued(maxChunks, nowNs);
        return SendResult.SENT;
    }

    /** Advances the state machine and sends at most {@code maxChunks} chunks. Returns the work count. */
    int doWork(int maxChunks, long nowNs) {
        return switch (state) {
            case WAITING -> whileWaiting(nowNs);
            case OPENING -> whileOpening(nowNs);
            case OPEN -> whileOpen(maxChunks, nowNs);
            case CLOSED -> 0;
        };
    }

    void cancel(Predicate<FrameKey> filter) {
        drop(queue.removeAll(item -> filter.test(item.key())));
    }

    boolean isQueued(FrameKey key) {
        return queue.contains(key);
    }

    /** Removes and returns the bulk items that have not started sending. Their listeners are not called. */
    List<PendingSend> withdrawBulk() {
        return queue.removeAll(item -> item.key().kind().bulk() && item.bytesSent() == 0);
    }

    /** @param revoke whether to discard unread data instead of letting it linger */
    void close(boolean revoke, long nowNs) {
        if (state != State.CLOSED) {
            closePublication(revoke);
            transition(State.CLOSED, nowNs, "disconnected");
            cancel(key -> true);
        }
    }

    private int whileWaiting(long nowNs) {
        if (retryAtNs - nowNs > 0) {
            return 0;
        }
        registrationId = client.asyncAddExclusivePublication(route.channel(), route.stream());
        transition(State.OPENING, nowNs, route.reason());
        return 1;
    }

    private int whileOpening(long nowNs) {
        try {
            publication = client.getExclusivePublication(registrationId);
        } catch (RegistrationException e) {
            LOG.warn("the media driver refused a stream to {} on {}: {}", peer, route.channel(), e.getMessage());
            retryLater(nowNs, "refused by the driver");
            return 1;
        }
        if (publication == null) {
            return 0;
        }
        connected = false;
        retryAtNs = nowNs + backoffNs;
        transition(State.OPEN, nowNs, "opened by the driver");
        return 1;
    }

    private int whileOpen(int maxChunks, long nowNs) {
        if (publication.isClosed()) {
            reopen(nowNs, "closed by the driver");
            return 1;
        }
        if (publication.isConnected()) {
            if (!connected) {
                connected = true;
                backoffNs = settings.initialReopenBackoffNs();
                LOG.debug("stream to {} has its reader", peer);
            }
            return sendQueued(maxChunks, nowNs);
        }
        if (connected) {
            connected = false;
            retryAtNs = nowNs + backoffNs;
            LOG.debug("stream to {} lost its reader, {} items dropped", peer, queue.size());
            writer.clear();
            cancel(key -> true);
        } else if (retryAtNs - nowNs <= 0) {
            reopen(nowNs, "no reader");
        }
        return 0;
    }

    private int sendQueued(int maxChunks, long nowNs) {
        if (sending) {
            // Reentrant call from a listener. The outer call's loop will send the newly queued item.
            return 0;
        }
        sending = true;
        try {
            int workCount = writer.sendDueFrames(publication, nowNs);
            while (workCount < maxChunks && state == State.OPEN && sendChunk(nowNs)) {
                workCount++;
            }
            return workCount;
        } finally {
            sending = false;
        }
    }

    /** Sends one chunk. Returns false if the queue is empty or the Aeron log buffer is full. */
    private boolean sendChunk(long nowNs) {
        PendingSend item = queue.peek();
        if (item == null) {
            return false;
        }
        int chunkBytes = writer.write(publication, item, nowNs);
        if (chunkBytes == ChunkWriter.FULL) {
            rollOver(nowNs);
        }
        if (chunkBytes < 0) {
            return false;
        }
        if (item.advance(chunkBytes)) {
            queue.removeNext(item);
            counters.add(Counter.ITEMS_OUT, 1);
            item.finish(SendListener.Outcome.LOGGED);
        }
        return true;
    }

    /** Replaces an exhausted stream immediately. Its data stays readable, and queued items use the new stream. */
    private void rollOver(long nowNs) {
        closePublication(false);
        writer.clear();
        counters.add(Counter.REOPENED, 1);
        retryAtNs = nowNs;
        transition(State.WAITING, nowNs, "the stream has reached its last position");
    }

    private void reopen(long nowNs, String reason) {
        closePublication(true);
        writer.clear();
        counters.add(Counter.REOPENED, 1);
        retryLater(nowNs, reason);
        cancel(key -> true);
    }

    private void retryLater(long nowNs, String reason) {
        retryAtNs = nowNs + backoffNs;
        backoffNs = Math.min(2 * backoffNs, settings.maxReopenBackoffNs());
        transition(State.WAITING, nowNs, reason);
    }

    private void closePublication(boolean revoke) {
        if (client.isClosed()) {
            return;
        }
        if (state == State.OPENING) {
            client.asyncRemovePublication(registrationId);
        } else if (state == State.OPEN) {
            if (revoke) {
                publication.revoke();
            } else {
                publication.close();
            }
        }
    }

    private void drop(List<PendingSend> items) {
        for (PendingSend item : items) {
            counters.add(Counter.DROPPED_ITEMS, 1);
            item.finish(SendListener.Outcome.DROPPED);
        }
    }

    private void transition(State next, long nowNs, String reason) {
        LOG.debug("stream to {}: {} -> {} at {} ns, {}", peer, state, next, nowNs, reason);
        state = next;
    }
}
