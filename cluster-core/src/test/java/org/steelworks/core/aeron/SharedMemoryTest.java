package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.frame.LocationFrame;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;

@InterruptAfter(90)
class SharedMemoryTest {
    private static final int BYTES = 1 << 20;

    @TempDir
    private Path dir;

    private Path folder;
    private SharedFiles files;
    private SharedMemory memory;
    private SharedReader reader;

    @BeforeEach
    void open() throws IOException {
        folder = Files.createDirectory(dir.resolve("node"));
        files = new SharedFiles(folder.resolve("aeron"));
        memory = new SharedMemory(true, files);
        reader = new SharedReader(files);
    }

    @AfterEach
    void close() {
        memory.close();
    }

    @Test
    void shouldAllocateZeroedAlignedBuffersWithShareableSlices() {
        ByteBuffer buffer = memory.allocate(BYTES);
        assertThat(buffer.order()).isEqualTo(ByteOrder.LITTLE_ENDIAN);
        assertThat(buffer.capacity()).isEqualTo(BYTES);
        assertThat(buffer.alignmentOffset(0, AlignedBuffers.ALIGNMENT)).isZero();
        assertThat(buffer.mismatch(ByteBuffer.allocate(BYTES))).isEqualTo(-1);
        buffer.put(TestPeer.randomBytes(BYTES, 1)).flip();

        ByteBuffer slice = buffer.slice(1000, 5000);
        LocationFrame location = memory.find(slice, 64, 4000);
        ByteBuffer destination = ByteBuffer.allocateDirect(4010).position(10);

        assertThat(reader.copy(location, destination)).isTrue();
        assertThat(destination.position()).isEqualTo(10);
        assertThat(destination).isEqualTo(slice.slice(64, 4000));
        try (RemoteItem.View view = reader.open(location, 4000)) {
            assertThat(view.bytes()).isEqualTo(slice.slice(64, 4000));
            assertThat(view.bytes().isReadOnly()).isTrue();
            memory.invalidate(memory.allocate(BYTES));
            assertThat(view.intact()).isTrue();
            memory.invalidate(slice);
            assertThat(view.intact()).isFalse();
        }
    }

    @Test
    void shouldFindNoLocationForPrivateMemory() {
        ByteBuffer buffer = memory.allocate(BYTES);
        memory.allocate(BYTES);

        assertThat(memory.find(ByteBuffer.allocate(8), 0, 8)).isNull();
        assertThat(memory.find(AlignedBuffers.allocate(8), 0, 8)).isNull();
        assertThat(memory.find(buffer, 0, 0)).isNull();
        assertThat(memory.find(buffer, 0, BYTES)).isNotNull();
        assertThat(memory.find(buffer, 1, BYTES)).isNull();
        assertThat(memory.isShared(buffer.slice(9, 10))).isTrue();
        assertThat(memory.isShared(AlignedBuffers.allocate(8))).isFalse();
        assertThat(memory.hasSharedCapacity(BYTES)).isTrue();
        assertThat(memory.hasSharedCapacity(Long.MAX_VALUE / 8)).isFalse();
        memory.invalidate(AlignedBuffers.allocate(8));
    }

    @Test
    void shouldRejectAnInvalidatedLocation() {
        ByteBuffer buffer = memory.allocate(BYTES);
        ByteBuffer other = memory.allocate(BYTES);
        LocationFrame old = memory.find(buffer, 0, BYTES);
        LocationFrame oldOther = memory.find(other, 0, BYTES);

        memory.invalidate(buffer);

        ByteBuffer destination = ByteBuffer.allocateDirect(BYTES);
        assertThat(reader.copy(old, destination)).isFalse();
        assertThat(reader.copy(oldOther, destination)).isTrue();
        buffer.put(0, TestPeer.randomBytes(BYTES, 2), 0, BYTES);
        assertThat(reader.copy(memory.find(buffer, 0, BYTES), destination)).isTrue();
        assertThat(destination).isEqualTo(buffer);
    }

    /** The writer never waits. Every copy that the reader accepts must come from a single version. */
    @Test
    void shouldNeverAcceptATornRead() throws InterruptedException {
        ByteBuffer buffer = memory.allocate(BYTES);
        AtomicReference<LocationFrame> sent = new AtomicReference<>(memory.find(buffer, 0, BYTES));
        AtomicBoolean running = new AtomicBoolean(true);
        Thread writer = new Thread(() -> {
            for (long value = 1; running.get(); value++) {
                memory.invalidate(buffer);
                for (int offset = 0; offset < BYTES; offset += Long.BYTES) {
                    buffer.putLong(offset, value);
                }
                sent.set(memory.find(buffer, 0, BYTES));
            }
        });
        writer.start();
        ByteBuffer destination = ByteBuffer.allocateDirect(BYTES).order(ByteOrder.LITTLE_ENDIAN);
        List<Long> tornValues = new ArrayList<>();
        for (int i = 0; i < 3000; i++) {
            if (reader.copy(sent.get(), destination)) {
                for (int offset = 0; offset < BYTES; offset += Long.BYTES) {
                    if (destination.getLong(offset) != destination.getLong(0)) {
                        tornValues.add(destination.getLong(offset));
                    }
                }
            }
        }
        running.set(false);
        writer.join();

        assertThat(tornValues).isEmpty();
        assertThat(reader.copy(sent.get(), destination)).isTrue();
    }

    @Test
    void shouldFailToReadAShortOrMissingFile() throws IOException {
        ByteBuffer buffer = memory.allocate(BYTES);
        LocationFrame location = memory.find(buffer, 0, BYTES);
        ByteBuffer destination = ByteBuffer.allocateDirect(BYTES);

        assertThat(reader.copy(location, destination)).isTrue();
        assertThat(reader.open(location, BYTES + 1)).isNull();
        memory.close();
        reader.unmapAll();
        assertThat(reader.copy(location, destination)).isFalse();
        assertThat(memory.find(buffer, 0, BYTES)).isNull();
        buffer.putLong(0, 1);
        assertThat(memoryFiles()).isEmpty();
    }

    /** A dead peer's completed items stay valid. Their memory is freed when the reader unmaps it. */
    @Test
    void shouldDeferUnmappingUntilTheLastViewCloses() throws IOException {
        ByteBuffer buffer = memory.allocate(BYTES);
        buffer.put(0, TestPeer.randomBytes(BYTES, 3), 0, BYTES);
        LocationFrame location = memory.find(buffer, 0, BYTES);
        RemoteItem.View view = reader.open(location, BYTES);
        memory.close();

        assertThat(reader.copy(location, ByteBuffer.allocateDirect(BYTES))).isTrue();
        reader.unmapAll();

        assertThat(view.bytes()).isEqualTo(buffer);
        assertThat(view.intact()).isTrue();
        assertThat(countMappings()).isEqualTo(2);
        view.close();
        view.close();
        assertThat(countMappings()).isEqualTo(1);
        assertThat(reader.open(location, BYTES)).isNull();
    }

    private long countMappings() throws IOException {
        try (Stream<String> maps = Files.lines(Path.of("/proc/self/maps"))) {
            return maps.filter(line -> line.contains(folder.toString())).count();
        }
    }

    @Test
    @Faults(44)
    void shouldFallBackToPrivateBuffers() throws IOException {
        SharedMemory off = new SharedMemory(false, files);
        assertThat(off.find(off.allocate(BYTES), 0, BYTES)).isNull();
        assertThat(memoryFiles()).isEmpty();

        Files.delete(folder);
        ByteBuffer buffer = memory.allocate(BYTES);
        assertThat(buffer.capacity()).isEqualTo(BYTES);
        assertThat(memory.find(buffer, 0, BYTES)).isNull();
    }

    @Test
    void shouldDeleteTheFileWhenTheBufferIsCollected() throws Exception {
        ByteBuffer kept = memory.allocate(BYTES);
        assertThat(memory.find(memory.allocate(BYTES), 0, BYTES)).isNotNull();
        assertThat(memoryFiles()).hasSize(2);

        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (memoryFiles().size() > 1 && System.nanoTime() < deadlineNs) {
            memory.reclaim();
        }

        assertThat(memoryFiles()).hasSize(1);
        assertThat(memory.find(kept, 0, BYTES)).isNotNull();
    }

    @Test
    void shouldKeepTheFileWhileASliceIsReachable() throws IOException {
        ByteBuffer slice = memory.allocate(BYTES).slice(64, 128).slice(0, 64);

        memory.reclaim();

        assertThat(memoryFiles()).hasSize(1);
        assertThat(memory.find(slice, 0, 64)).isNotNull();
    }

    @Test
    void shouldRemoveTheFilesOfDeadProcesses() throws IOException {
        memory.allocate(BYTES);
        long pid = ProcessHandle.current().pid();
        // The first pid cannot exist. The second is ours, but with a different start time.
        Path gone = Files.createFile(folder.resolve("memory-4194999-77-1"));
        Path reusedPid = Files.createFile(folder.resolve("memory-" + pid + "-1-1"));
        Path unrelated = Files.createFile(folder.resolve("memory-of-something"));

        new SharedMemory(true, files).close();

        assertThat(gone).doesNotExist();
        assertThat(reusedPid).doesNotExist();
        assertThat(unrelated).exists();
        assertThat(memoryFiles()).hasSize(2);
    }

    private List<Path> memoryFiles() throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(file -> file.getFileName().toString().startsWith("memory-"))
                    .toList();
        }
    }
}
