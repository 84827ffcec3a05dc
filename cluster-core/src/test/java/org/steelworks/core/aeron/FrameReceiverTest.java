package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.frame.FrameEncoder;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.frame.LocationFrame;

class FrameReceiverTest {
    private static final long RUN = 3;
    private static final int ITEM_BYTES = 20;

    @TempDir
    private Path dir;

    private final List<FrameKey> complete = new ArrayList<>();
    private final List<FrameKey> abandoned = new ArrayList<>();
    private final DataPlaneCounters counters = new DataPlaneCounters();
    private final Sink sink = new Sink();
    private FrameReceiver receiver;
    private SharedMemory memory;

    @BeforeEach
    void open() {
        SharedFiles files = new SharedFiles(dir.resolve("aeron"));
        memory = new SharedMemory(true, files);
        receiver = new FrameReceiver(List.of(), sink, counters, 2, new SharedReader(files), null);
    }

    @AfterEach
    void close() {
        memory.close();
    }

    private final class Sink implements ChunkSink {
        private boolean readsInPlace;
        private RemoteItem remote;
        private ByteBuffer lastCompleted;

        @Override
        public boolean onRemote(FrameKey key, int totalLength, RemoteItem item) {
            remote = item;
            return readsInPlace;
        }

        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            return complete.contains(key) ? null : ByteBuffer.allocate(totalLength);
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer memory) {
            complete.add(key);
            lastCompleted = memory;
        }

        @Override
        public void onAbandoned(FrameKey key, ByteBuffer memory) {
            abandoned.add(key);
        }
    }

    @Test
    void shouldCompleteAnItemOnceDespiteDuplicateChunks() {
        receiver.accept(RUN, 1);
        for (int round = 0; round < 3; round++) {
            receiveChunk(key(1, 0), ITEM_BYTES, 10, 10);
            receiveChunk(key(1, 0), ITEM_BYTES, 10, 10);
            receiveChunk(key(1, 0), ITEM_BYTES, 0, 10);
        }

        assertThat(complete).containsExactly(key(1, 0));
        assertThat(counters.get(Counter.DUPLICATE_FRAMES)).isEqualTo(1);
        assertThat(counters.refused(FrameRejection.UNWANTED)).isEqualTo(6);
    }

    @Test
    void shouldRejectAChunkWithAConflictingTotalLength() {
        receiver.accept(RUN, 1);
        receiveChunk(key(1, 0), ITEM_BYTES, 0, 10);
        receiveChunk(key(1, 0), ITEM_BYTES + 1, 10, 11);
        assertThat(counters.refused(FrameRejection.CONFLICT)).isEqualTo(1);

        receiveChunk(key(1, 0), ITEM_BYTES, 10, 10);
        assertThat(complete).containsExactly(key(1, 0));
    }

    @Test
    void shouldEvictTheOldestPartialItemAtTheLimit() {
        receiver.accept(RUN, 1);
        for (int bucket = 0; bucket < 3; bucket++) {
            receiveChunk(key(1, bucket), ITEM_BYTES, 0, 10);
        }

        assertThat(abandoned).containsExactly(key(1, 0));
        assertThat(receiver.partialItems()).isEqualTo(2);
        assertThat(counters.get(Counter.ABANDONED_ITEMS)).isEqualTo(1);
    }

    @Test
    void shouldAbandonPartialItemsOnANewGenerationOrOnLeavingTheRun() {
        receiver.accept(RUN, 1);
        receiveChunk(key(1, 0), ITEM_BYTES, 0, 10);
        receiveChunk(key(2, 0), ITEM_BYTES, 0, 10);

        receiver.accept(RUN, 2);
        receiveChunk(key(1, 0), ITEM_BYTES, 10, 10);
        assertThat(abandoned).containsExactly(key(1, 0));
        assertThat(counters.refused(FrameRejection.STALE)).isEqualTo(1);

        receiver.leave(RUN);
        receiveChunk(key(2, 0), ITEM_BYTES, 10, 10);
        assertThat(abandoned).containsExactly(key(1, 0), key(2, 0));
        assertThat(counters.refused(FrameRejection.OTHER_RUN)).isEqualTo(1);
        assertThat(complete).isEmpty();
    }

    @Test
    void shouldReplacePartialChunksWithTheSharedMemoryCopy() {
        receiver.accept(RUN, 1);
        ByteBuffer item = allocateSharedItem();
        receiveChunk(key(1, 0), ITEM_BYTES, 0, 10);

        assertThat(receiveLocation(key(1, 0), memory.find(item, 0, ITEM_BYTES))).isTrue();

        assertThat(complete).containsExactly(key(1, 0));
        assertThat(sink.lastCompleted).isEqualTo(item);
        assertThat(receiver.partialItems()).isZero();
        assertThat(receiveLocation(key(1, 0), memory.find(item, 0, ITEM_BYTES))).isFalse();
        assertThat(counters.refused(FrameRejection.UNWANTED)).isOne();
    }

    @Test
    void shouldAbandonAnItemInvalidatedBeforeItWasCopied() {
        receiver.accept(RUN, 1);
        ByteBuffer buffer = allocateSharedItem();
        LocationFrame location = memory.find(buffer, 0, ITEM_BYTES);
        receiveChunk(key(1, 0), ITEM_BYTES, 0, 10);
        memory.invalidate(buffer);

        assertThat(receiveLocation(key(1, 0), location)).isFalse();

        assertThat(complete).isEmpty();
        assertThat(abandoned).containsExactly(key(1, 0));
        assertThat(receiver.partialItems()).isZero();
        assertThat(counters.refused(FrameRejection.MOVED)).isOne();
    }

    @Test
    void shouldRejectALocationBeyondTheEndOfTheFile() {
        receiver.accept(RUN, 1);
        LocationFrame location = memory.find(allocateSharedItem(), 0, ITEM_BYTES);

        for (long offset : new long[] {(location.offset() + 1) << 20, 1L << 32, Long.MAX_VALUE}) {
            LocationFrame beyond = new LocationFrame(
                    location.pid(),
                    location.processStartTicks(),
                    location.fileNumber(),
                    offset,
                    location.fileVersion());
            assertThat(receiveLocation(key(1, 0), beyond)).isFalse();
        }

        assertThat(counters.refused(FrameRejection.MOVED)).isEqualTo(3);
    }

    @Test
    void shouldLetTheSinkReadInPlace() {
        receiver.accept(RUN, 1);
        sink.readsInPlace = true;
        ByteBuffer item = allocateSharedItem();

        assertThat(receiveLocation(key(1, 0), memory.find(item, 0, ITEM_BYTES))).isTrue();

        try (RemoteItem.View view = sink.remote.open()) {
            assertThat(view.bytes()).isEqualTo(item);
            assertThat(view.intact()).isTrue();
            memory.invalidate(item);
            assertThat(view.intact()).isFalse();
        }
        assertThat(complete).isEmpty();
        assertThat(counters.get(Counter.ITEMS_IN)).isOne();
    }

    private ByteBuffer allocateSharedItem() {
        return memory.allocate(ITEM_BYTES)
                .put(TestPeer.randomBytes(ITEM_BYTES, 3))
                .flip();
    }

    private boolean receiveLocation(FrameKey key, LocationFrame location) {
        UnsafeBuffer frame = new UnsafeBuffer(new byte[FrameEncoder.HEADER_LENGTH + LocationFrame.LENGTH]);
        frame.putBytes(FrameEncoder.HEADER_LENGTH, location.encode(), LocationFrame.LENGTH);
        new FrameEncoder().encodeLocation(frame, 0, key, ITEM_BYTES);
        return receiver.handleFrame(frame, 0, frame.capacity());
    }

    private void receiveChunk(FrameKey key, int totalLength, int offset, int chunkLength) {
        UnsafeBuffer frame = new UnsafeBuffer(new byte[FrameEncoder.HEADER_LENGTH + chunkLength]);
        new FrameEncoder().encode(frame, 0, key, totalLength, offset, chunkLength);
        receiver.handleFrame(frame, 0, frame.capacity());
    }

    private static FrameKey key(long generation, int bucket) {
        return FrameKey.reduced(RUN, generation, 7, 0, bucket);
    }
}
