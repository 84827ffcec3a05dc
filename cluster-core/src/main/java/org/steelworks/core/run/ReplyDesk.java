package org.steelworks.core.run;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.ReplyChunk;
import org.steelworks.core.protocol.WorkerProtocol.AppendReply;
import org.steelworks.core.protocol.WorkerProtocol.ReadReply;
import org.steelworks.core.protocol.WorkerProtocol.RepliesListed;
import org.steelworks.core.protocol.WorkerProtocol.RepliesUnusable;
import org.steelworks.core.protocol.WorkerProtocol.ReplyAnswer;
import org.steelworks.core.protocol.WorkerProtocol.ReplyChunkWanted;
import org.steelworks.core.protocol.WorkerProtocol.ReplyRead;
import org.steelworks.core.protocol.WorkerProtocol.ReplyRequest;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyRecord;

/**
 * The coordinator's side of the record of replies. Every entry that it names comes from a completed storage operation,
 * so it is durable. It keeps only transfers in progress, which members restart if they are lost. A request for which
 * there is no room gets no answer, and its member resends it. Confined to the coordinator's thread.
 */
final class ReplyDesk {
    /** The total size of the entries of several chunks that may be in transfer. */
    static final long MAX_TRANSFER_BYTES = 4L * ReplyRecord.MAX_ENTRY_BYTES;

    /** A member that wants its transfer asks far more often. */
    static final long ABANDONED_NS = 30_000_000_000L;

    private static final class Transfer {
        private final ReplyEntry entry;
        private final boolean isUpload;
        private int receivedBytes;
        private long usedNs;

        Transfer(ReplyEntry entry, boolean isUpload) {
            this.entry = entry;
            this.isUpload = isUpload;
        }
    }

    private final RunStorage storage;
    private final RunEnvironment environment;
    private final boolean isReadOnly;
    private final Map<Member, Transfer> transfers = new HashMap<>();

    /** The members for which storage is working. */
    private final Set<Member> busy = new HashSet<>();

    ReplyDesk(RunStorage storage, RunEnvironment environment, boolean isReadOnly) {
        this.storage = storage;
        this.environment = environment;
        this.isReadOnly = isReadOnly;
    }

    void onRequest(ReplyRequest request, Consumer<ReplyAnswer> member) {
        if (busy.contains(request.member())) {
            return;
        }
        if (request instanceof AppendReply append) {
            onAppend(append, member);
        } else if (request instanceof ReadReply read && resume(read.member(), read.entry(), false) != null) {
            sendChunk(read, transfers.get(read.member()).entry, member);
        } else {
            transfers.remove(request.member());
            await(
                    request,
                    "reading recorded replies",
                    storage.readReplies(request.session().key()),
                    member);
        }
    }

    /** Frees the transfers of members that are gone. */
    void onTick() {
        transfers
                .entrySet()
                .removeIf(each ->
                        !busy.contains(each.getKey()) && environment.nowNs() - each.getValue().usedNs >= ABANDONED_NS);
    }

    private void onAppend(AppendReply request, Consumer<ReplyAnswer> member) {
        ReplyChunk chunk = request.chunk();
        if (isReadOnly || !chunk.isWithinLimits()) {
            member.accept(new RepliesUnusable(
                    request.session(),
                    "worker " + request.member().worker() + " sent replies that the record cannot take, because "
                            + (isReadOnly ? "a replay only reads it" : "they exceed its limits")));
            return;
        }
        Transfer upload = resume(request.member(), chunk.entry(), true);
        if (upload == null && !hasRoom(chunk.entryBytes())) {
            return;
        } else if (upload == null) {
            upload = begin(request.member(), new ReplyEntry(chunk.entry(), new byte[chunk.entryBytes()]), true);
        }
        byte[] bytes = upload.entry.bytes();
        if (chunk.offset() == upload.receivedBytes && chunk.entryBytes() == bytes.length) {
            System.arraycopy(chunk.bytes(), 0, bytes, chunk.offset(), chunk.bytes().length);
            upload.receivedBytes = chunk.end();
        }
        if (upload.receivedBytes < bytes.length) {
            member.accept(new ReplyChunkWanted(request.session(), chunk.entry(), upload.receivedBytes));
        } else if (ReplyEntry.of(bytes).digest().equals(chunk.entry())) {
            await(
                    request,
                    "recording replies",
                    storage.appendReply(request.session().key(), upload.entry),
                    member);
        } else {
            transfers.remove(request.member());
            member.accept(new ReplyChunkWanted(request.session(), chunk.entry(), 0));
        }
    }

    private void await(
            ReplyRequest request,
            String operation,
            CompletionStage<RunStorage.Replies> work,
            Consumer<ReplyAnswer> member) {
        busy.add(request.member());
        environment.await(operation, work, replies -> {
            busy.remove(request.member());
            transfers.remove(request.member());
            if (replies instanceof RunStorage.UnusableReplies unusable) {
                member.accept(new RepliesUnusable(request.session(), unusable.message()));
            } else {
                onEntries(request, ((RunStorage.ReplyEntries) replies).entries(), member);
            }
        });
    }

    private void onEntries(ReplyRequest request, List<ReplyEntry> entries, Consumer<ReplyAnswer> member) {
        List<Digest128> digests = entries.stream().map(ReplyEntry::digest).toList();
        if (request instanceof ReadReply read && digests.contains(read.entry())) {
            ReplyEntry entry = entries.get(digests.indexOf(read.entry()));
            if (hasRoom(entry.bytes().length)) {
                sendChunk(read, begin(read.member(), entry, false).entry, member);
            }
        } else {
            member.accept(new RepliesListed(request.session(), digests, isReadOnly));
        }
    }

    private void sendChunk(ReadReply request, ReplyEntry entry, Consumer<ReplyAnswer> member) {
        ReplyChunk chunk = ReplyChunk.of(entry, request.offset());
        if (chunk.isLast()) {
            transfers.remove(request.member());
        }
        member.accept(new ReplyRead(request.session(), chunk));
    }

    /** Returns the member's transfer of this entry, or null. Any other transfer of the member ends. */
    private Transfer resume(Member member, Digest128 entry, boolean isUpload) {
        Transfer transfer = transfers.get(member);
        if (transfer == null
                || transfer.isUpload != isUpload
                || !transfer.entry.digest().equals(entry)) {
            transfers.remove(member);
            return null;
        }
        transfer.usedNs = environment.nowNs();
        return transfer;
    }

    private Transfer begin(Member member, ReplyEntry entry, boolean isUpload) {
        Transfer transfer = new Transfer(entry, isUpload);
        transfer.usedNs = environment.nowNs();
        transfers.put(member, transfer);
        return transfer;
    }

    /** An entry of one chunk is no larger than its message, so it never waits for others. */
    private boolean hasRoom(int bytes) {
        return bytes <= ReplyChunk.MAX_BYTES
                || bytes
                                + transfers.values().stream()
                                        .mapToLong(each -> each.entry.bytes().length)
                                        .sum()
                        <= MAX_TRANSFER_BYTES;
    }
}
