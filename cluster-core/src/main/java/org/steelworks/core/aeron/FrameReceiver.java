package org.steelworks.core.aeron;

import io.aeron.Subscription;
import io.aeron.logbuffer.ControlledFragmentHandler;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.frame.FrameDecoder;
import org.steelworks.core.frame.FrameEncoder;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.frame.LocationFrame;
import org.steelworks.core.frame.PartialItem;
import org.steelworks.core.frame.ReassemblyTable;
import org.steelworks.core.tcp.TcpSink;
import org.steelworks.core.tcp.TcpTransport;

/**
 * Polls the inbox and reassembles items (whole messages, such as a gradient bucket) directly in the sink's buffers.
 * Chunks may be duplicated or reordered. Invalid frames, and frames of an unknown run or an old generation, are
 * rejected and counted. Items received over TCP pass the same checks.
 *
 * <p>If a frame holds a shared-memory location, the item is copied from there immediately, unless the sink reads it in
 * place. Once an item is complete, duplicate transfers no longer write to its buffer. Not thread-safe.
 */
final class FrameReceiver {
    /** The maximum number of frames per poll of one subscription. */
    private static final int MAX_FRAMES_PER_POLL = 64;

    private static final long UNKNOWN_RUN = Long.MIN_VALUE;

    private final List<Subscription> inbox;
    private final ChunkSink sink;
    private final DataPlaneCounters counters;
    private final FrameDecoder decoder = new FrameDecoder();
    private final ReassemblyTable assembly;
    private final Long2LongHashMap minGenerationByRun = new Long2LongHashMap(UNKNOWN_RUN);
    private final SharedReader sharedReader;
    private final ControlledFragmentHandler handler =
            (buffer, offset, length, header) -> onFragment(buffer, offset, length);
    private final ControlledFragmentHandler decryptingHandler =
            (buffer, offset, length, header) -> onEncryptedFrame(buffer, offset, length);
    /** Decrypts frames from other machines. Null without encryption. */
    private final FrameCipher cipher;

    /** Null if this process does not use TCP. */
    private TcpTransport tcp;

    private RuntimeException failure;

    FrameReceiver(
            List<Subscription> inbox,
            ChunkSink sink,
            DataPlaneCounters counters,
            int partialItems,
            SharedReader sharedReader,
            FrameCipher cipher) {
        this.inbox = inbox;
        this.sink = sink;
        this.counters = counters;
        this.assembly = new ReassemblyTable(partialItems);
        this.sharedReader = sharedReader;
        this.cipher = cipher;
    }

    /** Starts to receive over TCP too. The caller closes the transport. */
    TcpTransport openTcp(TcpTransport.Settings settings) {
        tcp = new TcpTransport(settings, new TcpSinkAdapter());
        return tcp;
    }

    /** Starts accepting this run's frames of {@code generation} or later, and abandons older partial items. */
    void accept(long runTag, long generation) {
        minGenerationByRun.put(runTag, generation);
        sharedReader.unmapAll();
        abandon(key -> key.runTag() == runTag && key.generation() < generation);
    }

    /** Stops accepting this run's frames and abandons its partial items. */
    void leave(long runTag) {
        minGenerationByRun.remove(runTag);
        sharedReader.unmapAll();
        abandon(key -> key.runTag() == runTag);
    }

    /** Abandons one partly received item. */
    void abandon(FrameKey key) {
        abandon(key::equals);
    }

    /** Returns the number of streams from other machines. Subscription 0 is IPC, and subscription 1 is UDP. */
    int remoteSenderCount() {
        return inbox.size() > 1 ? inbox.get(1).imageCount() : 0;
    }

    /** Returns the number of sender streams connected to this inbox. */
    int senderCount() {
        return inbox.stream().mapToInt(Subscription::imageCount).sum();
    }

    int partialItems() {
        return assembly.size();
    }

    /** Polls the inbox and returns the number of frames read. Rethrows exceptions from the sink. */
    int doWork() {
        int frames = 0;
        for (int i = 0; i < inbox.size(); i++) {
            frames += inbox.get(i)
                    .controlledPoll(i == 0 || cipher == null ? handler : decryptingHandler, MAX_FRAMES_PER_POLL);
            rethrow();
        }
        if (tcp != null) {
            frames += tcp.doWork();
            counters.add(Counter.PARTS_IN, tcp.takeReadCount());
            counters.add(Counter.REFUSED_CONNECTIONS, tcp.takeRejectionCount());
        }
        return frames;
    }

    /** Handles an encrypted frame from another machine. */
    private ControlledFragmentHandler.Action onEncryptedFrame(DirectBuffer buffer, int offset, int length) {
        UnsafeBuffer frame = cipher.open(buffer, offset, length);
        if (frame == null) {
            counters.refuse(FrameRejection.SEAL);
            return ControlledFragmentHandler.Action.CONTINUE;
        }
        return onFragment(frame, 0, frame.capacity());
    }

    /** Saves any exception to rethrow after the poll, because Aeron would only log it and continue. */
    private ControlledFragmentHandler.Action onFragment(DirectBuffer buffer, int offset, int length) {
        try {
            // Stop polling after a whole shared-memory item, so that the caller can first handle pending work, such as
            // results of the previous item.
            return handleFrame(buffer, offset, length)
                    ? ControlledFragmentHandler.Action.BREAK
                    : ControlledFragmentHandler.Action.CONTINUE;
        } catch (RuntimeException e) {
            failure = e;
            return ControlledFragmentHandler.Action.BREAK;
        }
    }

    private void rethrow() {
        if (failure != null) {
            RuntimeException thrown = failure;
            failure = null;
            throw thrown;
        }
    }

    /**
     * Handles one frame, which may be malformed.
     *
     * @return whether it was the shared-memory location of an accepted item
     */
    boolean handleFrame(DirectBuffer buffer, int offset, int length) {
        counters.add(Counter.FRAMES_IN, 1);
        counters.add(Counter.BYTES_IN, length);
        FrameRejection refusal = decoder.decode(buffer, offset, length);
        if (refusal == FrameRejection.NONE && !decoder.key().kind().isRouting()) {
            refusal = checkGeneration(decoder.key());
        }
        if (refusal == FrameRejection.NONE && tcp != null && tcp.isReceiving(decoder.key())) {
            refusal = FrameRejection.UNWANTED;
        }
        boolean isLocation = refusal == FrameRejection.NONE && decoder.isLocation();
        if (isLocation) {
            refusal = readFromSharedMemory(decoder.key(), buffer, offset + FrameEncoder.HEADER_LENGTH);
        } else if (refusal == FrameRejection.NONE) {
            refusal = storeChunk(decoder.key(), buffer, offset + FrameEncoder.HEADER_LENGTH);
        }
        if (refusal != FrameRejection.NONE) {
            counters.refuse(refusal);
        }
        return isLocation && refusal == FrameRejection.NONE;
    }

    /** Passes an item that a router has delivered to the sink, after the same checks as any other. */
    void onRouted(FrameKey key, ByteBuffer item) {
        FrameRejection refusal = checkGeneration(key);
        ByteBuffer memory = refusal == FrameRejection.NONE ? sink.destination(key, item.remaining()) : null;
        if (memory == null) {
            counters.refuse(refusal == FrameRejection.NONE ? FrameRejection.UNWANTED : refusal);
            return;
        }
        memory.put(memory.position(), item, item.position(), item.remaining());
        sink.onComplete(key, memory);
    }

    private FrameRejection checkGeneration(FrameKey key) {
        long minGeneration = minGenerationByRun.get(key.runTag());
        if (minGeneration == UNKNOWN_RUN) {
            return FrameRejection.OTHER_RUN;
        }
        return key.generation() < minGeneration ? FrameRejection.STALE : FrameRejection.NONE;
    }

    private FrameRejection storeChunk(FrameKey key, DirectBuffer buffer, int chunkOffset) {
        PartialItem item = assembly.find(key);
        if (item == null) {
            ByteBuffer memory = sink.destination(key, decoder.totalLength());
            if (memory == null) {
                return FrameRejection.UNWANTED;
            }
            item = assembly.begin(key, decoder.totalLength(), memory);
            evict();
        } else if (item.totalLength() != decoder.totalLength()) {
            return FrameRejection.CONFLICT;
        }
        return switch (item.accept(buffer, chunkOffset, decoder.payloadOffset(), decoder.chunkLength())) {
            case PARTIAL -> {
                if (!key.kind().urgent()) {
                    counters.add(Counter.PARTS_IN, 1);
                }
                yield FrameRejection.NONE;
            }
            case DUPLICATE -> {
                counters.add(Counter.DUPLICATE_FRAMES, 1);
                yield FrameRejection.NONE;
            }
            case SCATTERED -> FrameRejection.SCATTERED;
            case COMPLETE -> {
                complete(item);
                yield FrameRejection.NONE;
            }
        };
    }

    private void complete(PartialItem item) {
        assembly.remove(item.key());
        abandonFrames(item.key());
        counters.add(Counter.ITEMS_IN, 1);
        sink.onComplete(item.key(), item.destination());
    }

    /** Abandons any partial copy of a bulk item that arrived in frames, from any sender. */
    private void abandonFrames(FrameKey key) {
        if (key.kind().bulk() && assembly.size() > 0) {
            FrameKey item = key.withoutSender();
            assembly.removeAll(other -> other.withoutSender().equals(item)).forEach(this::reportAbandoned);
        }
    }

    /** Reads an item from the shared-memory location in a frame. This overwrites any chunks of it received earlier. */
    private FrameRejection readFromSharedMemory(FrameKey key, DirectBuffer buffer, int offset) {
        ByteBuffer chunk = ByteBuffer.allocate(decoder.chunkLength());
        buffer.getBytes(offset, chunk, 0, chunk.capacity());
        LocationFrame location = LocationFrame.decode(chunk).orElse(null);
        if (location == null) {
            return FrameRejection.BOUNDS;
        }
        PartialItem item = assembly.find(key);
        int length = decoder.totalLength();
        if (sink.onRemote(key, length, () -> sharedReader.open(location, length))) {
            if (item != null) {
                assembly.remove(key);
                reportAbandoned(item);
            }
            counters.add(Counter.ITEMS_IN, 1);
            return FrameRejection.NONE;
        }
        if (item == null) {
            ByteBuffer destination = sink.destination(key, decoder.totalLength());
            if (destination == null) {
                return FrameRejection.UNWANTED;
            }
            item = assembly.begin(key, decoder.totalLength(), destination);
        } else if (item.totalLength() != decoder.totalLength()) {
            return FrameRejection.CONFLICT;
        }
        ByteBuffer memory = item.destination().duplicate();
        if (sharedReader.copy(location, memory.limit(memory.position() + item.totalLength()))) {
            complete(item);
            return FrameRejection.NONE;
        }
        assembly.remove(key);
        reportAbandoned(item);
        return FrameRejection.MOVED;
    }

    private void evict() {
        PartialItem evicted = assembly.evict();
        if (evicted != null) {
            reportAbandoned(evicted);
        }
    }

    private void abandon(Predicate<FrameKey> filter) {
        assembly.removeAll(filter).forEach(this::reportAbandoned);
        if (tcp != null) {
            tcp.abandon(filter);
        }
    }

    private void reportAbandoned(PartialItem item) {
        counters.add(Counter.ABANDONED_ITEMS, 1);
        sink.onAbandoned(item.key(), item.destination());
    }

    private final class TcpSinkAdapter implements TcpSink {
        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            FrameRejection refusal = checkGeneration(key);
            if (refusal != FrameRejection.NONE) {
                counters.refuse(refusal);
                return null;
            }
            abandonFrames(key);
            ByteBuffer memory = sink.destination(key, totalLength);
            if (memory == null) {
                counters.refuse(FrameRejection.UNWANTED);
            }
            return memory;
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer memory) {
            counters.add(Counter.ITEMS_IN, 1);
            sink.onComplete(key, memory);
        }

        @Override
        public void onAbandoned(FrameKey key, ByteBuffer memory) {
            counters.add(Counter.ABANDONED_ITEMS, 1);
            sink.onAbandoned(key, memory);
        }
    }
}
