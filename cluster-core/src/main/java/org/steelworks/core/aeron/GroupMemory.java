package org.steelworks.core.aeron;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.agrona.IoUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers that a fixed group of a node's processes reads and writes, in one mapped file. The file's first page has a
 * byte for each member, which that member sets when it has joined. Each buffer starts on a page of its own.
 *
 * <p>No member ever waits for another. Each allocates the pages that it will write, so a full file system gives an
 * error while it joins, instead of a signal later. The file's name is removed by {@link #agree}, and its memory then
 * lasts as long as a member has it mapped. Until then, members lock their bytes to show that the file is in use.
 */
public final class GroupMemory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMemory.class);
    private static final String PREFIX = "group-";
    private static final int PAGE = SharedFiles.HEADER_BYTES;

    /** The bytes of a buffer that one member writes. */
    public record Part(int buffer, long offset, long bytes) {}

    /**
     * A member's view of its group.
     *
     * @param name is the same for all members, and is never used for another group
     * @param member this member's index, from 0
     * @param bufferBytes the size of each buffer, the same for all members
     * @param ownParts what this member writes
     */
    public record Membership(String name, int member, int members, List<Long> bufferBytes, List<Part> ownParts) {}

    private final Path file;
    private final FileChannel channel;
    private final int members;

    /** The first page, and then the buffers. */
    private final List<MappedByteBuffer> mappings = new ArrayList<>();

    private GroupMemory(Path file, int members) throws IOException {
        this.file = file;
        this.members = members;
        this.channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    static GroupMemory join(Path folder, Membership group) throws IOException {
        GroupMemory memory = new GroupMemory(folder.resolve(PREFIX + group.name), group.members);
        try {
            memory.map(group);
            return memory;
        } catch (IOException | RuntimeException e) {
            memory.close();
            throw e;
        }
    }

    private void map(Membership group) throws IOException {
        // This fails only while the file is being removed as unused, and then the group does not agree.
        channel.tryLock(group.member, 1, false);
        long[] starts = new long[group.bufferBytes.size() + 1];
        starts[0] = PAGE;
        for (int i = 1; i < starts.length; i++) {
            starts[i] = starts[i - 1] + (group.bufferBytes.get(i - 1) + PAGE - 1) / PAGE * PAGE;
        }
        // Mapping beyond the end would set the file's length, and could cut off what another member has allocated.
        SharedMemory.preallocate(channel.position(starts[starts.length - 1]), 1);
        for (Part part : group.ownParts) {
            SharedMemory.preallocate(channel.position(starts[part.buffer] + part.offset), part.bytes);
        }
        mappings.add(channel.map(FileChannel.MapMode.READ_ONLY, 0, PAGE));
        for (int i = 0; i < group.bufferBytes.size(); i++) {
            mappings.add(channel.map(FileChannel.MapMode.READ_WRITE, starts[i], group.bufferBytes.get(i)));
        }
        channel.write(ByteBuffer.wrap(new byte[] {1}), group.member);
    }

    /** Little-endian views of the buffers. They must not be touched before {@link #agree}, or after {@link #close}. */
    public List<ByteBuffer> buffers() {
        return mappings.stream()
                .skip(1)
                .<ByteBuffer>map(mapping -> mapping.slice().order(ByteOrder.LITTLE_ENDIAN))
                .toList();
    }

    /**
     * Returns whether all members have joined. Call it only when each of them has joined or failed to, so that all get
     * the same answer.
     */
    public boolean agree() {
        removeName();
        return IntStream.range(0, members).allMatch(member -> mappings.get(0).get(member) == 1);
    }

    private void removeName() {
        try (channel) {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("the shared memory {} is kept until its node's next worker starts: {}", file, e.toString());
        }
    }

    /** Removes the files whose members were all killed before they had agreed. */
    static void removeUnused(Path folder) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, PREFIX + "*")) {
            for (Path file : files) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    if (channel.tryLock() != null) {
                        Files.deleteIfExists(file);
                    }
                } catch (NoSuchFileException | OverlappingFileLockException e) {
                    LOG.debug("{} is left for its members to remove", file, e);
                }
            }
        }
    }

    @Override
    public void close() {
        removeName();
        mappings.forEach(IoUtil::unmap);
        mappings.clear();
    }
}
