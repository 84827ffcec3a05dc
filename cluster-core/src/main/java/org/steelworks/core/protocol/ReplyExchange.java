package org.steelworks.core.protocol;

import java.util.function.Consumer;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.WorkerProtocol.AppendReply;
import org.steelworks.core.protocol.WorkerProtocol.ListReplies;
import org.steelworks.core.protocol.WorkerProtocol.ReadReply;
import org.steelworks.core.protocol.WorkerProtocol.RepliesListed;
import org.steelworks.core.protocol.WorkerProtocol.RepliesUnusable;
import org.steelworks.core.protocol.WorkerProtocol.ReplyAnswer;
import org.steelworks.core.protocol.WorkerProtocol.ReplyChunkWanted;
import org.steelworks.core.protocol.WorkerProtocol.ReplyRead;
import org.steelworks.core.protocol.WorkerProtocol.ReplyRequest;
import org.steelworks.core.protocol.WorkerProtocol.ReplySession;
import org.steelworks.core.reward.ReplyChoice;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFailed;

/**
 * A member's side of the record of replies, for one micro-batch. It carries out a {@link ReplyChoice} with one request
 * at a time, and never gives up on the coordinator. It holds at most its own entry and one other. Single-threaded.
 *
 * @param <T> the result of playing
 */
public final class ReplyExchange<T> {
    private static final long FIRST_RESEND_NS = 200_000_000L;
    private static final long MAX_RESEND_NS = 1_600_000_000L;

    private final ReplySession session;
    private final Member self;
    private final ReplyChoice<T> choice;
    private final Consumer<ReplyRequest> coordinator;

    /** The unanswered request, or null once there is a result. */
    private ReplyRequest request;

    private boolean isSent;
    private long sentNs;
    private long resendNs;
    private ReplyEntry upload;
    private byte[] download;
    private T result;

    public ReplyExchange(
            ReplySession session, Member self, ReplyRecord.Player<T> player, Consumer<ReplyRequest> coordinator) {
        this.session = session;
        this.self = self;
        this.choice = new ReplyChoice<>(session.key(), player);
        this.coordinator = coordinator;
        ask(new ListReplies(session, self));
    }

    public boolean isDone() {
        return request == null;
    }

    public T result() {
        return result;
    }

    /** Sends or resends the request. Call it at the start, after each answer, and every few tens of milliseconds. */
    public void onTick(long nowNs) {
        if (request != null && (!isSent || nowNs - sentNs >= resendNs)) {
            resendNs = isSent ? Math.min(MAX_RESEND_NS, 2 * resendNs) : FIRST_RESEND_NS;
            isSent = true;
            sentNs = nowNs;
            coordinator.accept(request);
        }
    }

    /**
     * Handles an answer, which may play the micro-batch. Answers to earlier requests are ignored.
     *
     * @throws RewardFailed if the run must fail
     */
    public void onAnswer(ReplyAnswer answer) {
        if (request == null || !answer.session().equals(session)) {
            return;
        }
        if (answer instanceof RepliesUnusable unusable) {
            throw new RewardFailed(unusable.message());
        } else if (answer instanceof RepliesListed listed && answersRequest(listed)) {
            follow(choice.onListed(listed.entries(), listed.isReadOnly()));
        } else if (answer instanceof ReplyRead read && request instanceof ReadReply wanted) {
            onChunk(wanted, read.chunk());
        } else if (answer instanceof ReplyChunkWanted wanted
                && request instanceof AppendReply sent
                && wanted.entry().equals(upload.digest())
                && wanted.offset() != sent.chunk().offset()) {
            ask(new AppendReply(session, self, ReplyChunk.of(upload, wanted.offset())));
        }
    }

    private boolean answersRequest(RepliesListed listed) {
        if (request instanceof ReadReply read) {
            return !listed.entries().contains(read.entry());
        }
        return request instanceof ListReplies || listed.entries().contains(upload.digest());
    }

    private void onChunk(ReadReply wanted, ReplyChunk chunk) {
        if (!chunk.entry().equals(wanted.entry()) || chunk.offset() != wanted.offset() || !chunk.isWithinLimits()) {
            return;
        }
        if (chunk.offset() == 0) {
            download = new byte[chunk.entryBytes()];
        }
        System.arraycopy(chunk.bytes(), 0, download, chunk.offset(), chunk.bytes().length);
        if (!chunk.isLast()) {
            ask(new ReadReply(session, self, wanted.entry(), chunk.end()));
            return;
        }
        ReplyEntry entry = ReplyEntry.of(download);
        download = null;
        if (entry.digest().equals(wanted.entry())) {
            follow(choice.onRead(entry));
        } else {
            ask(new ReadReply(session, self, wanted.entry(), 0));
        }
    }

    private void follow(ReplyChoice.Next<T> next) {
        if (next instanceof ReplyChoice.Read<T> read) {
            ask(new ReadReply(session, self, read.entry(), 0));
        } else if (next instanceof ReplyChoice.Append<T> append) {
            upload = append.entry();
            ask(new AppendReply(session, self, ReplyChunk.of(upload, 0)));
        } else {
            result = ((ReplyChoice.Use<T>) next).result();
            request = null;
        }
    }

    private void ask(ReplyRequest next) {
        request = next;
        isSent = false;
    }
}
