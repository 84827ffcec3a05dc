package org.steelworks.checkpoint.store;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;

/**
 * A {@link Store} backed by a local folder. Rejects paths that escape the folder, and does not open a file that is a
 * symbolic link.
 */
public final class DirectoryStore implements Store {
    private final Path root;

    public DirectoryStore(Path root) {
        this.root = root.toAbsolutePath().normalize();
    }

    @Override
    public Output create(String path) throws IOException {
        Path file = resolve(path);
        Files.deleteIfExists(file);
        return new ChannelOutput(
                FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), 0, describe(path));
    }

    @Override
    public Output append(String path, long size) throws IOException {
        Path file = resolve(path);
        FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
        try {
            if (channel.size() < size) {
                throw new EOFException(describe(path) + " has " + channel.size() + " bytes, expected at least " + size);
            }
            channel.truncate(size);
            channel.position(size);
            return new ChannelOutput(channel, size, describe(path));
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    @Override
    public Input open(String path) throws IOException {
        return new ChannelInput(
                FileChannel.open(resolve(path), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS), describe(path));
    }

    @Override
    public boolean exists(String path) {
        return Files.exists(resolve(path), LinkOption.NOFOLLOW_LINKS);
    }

    @Override
    public List<String> list(String folder) throws IOException {
        Path path = resolve(folder);
        if (!Files.isDirectory(path)) {
            return List.of();
        }
        try (Stream<Path> names = Files.list(path)) {
            return names.map(name -> name.getFileName().toString()).sorted().toList();
        }
    }

    @Override
    public void makeFolder(String folder) throws IOException {
        Disk.createFolders(resolve(folder));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Path target = resolve(to);
        if (Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(describe(to));
        }
        Disk.rename(resolve(from), target);
    }

    @Override
    public void delete(String path) throws IOException {
        Path start = resolve(path);
        if (start.equals(root)) {
            throw new DirectoryNotEmptyException(describe(path) + " is the root of the store and is not deleted");
        }
        Disk.delete(start);
    }

    @Override
    public void syncFolder(String folder) throws IOException {
        Disk.sync(resolve(folder));
    }

    @Override
    public String describe(String path) {
        return (path.isEmpty() ? root : root.resolve(path)).toString();
    }

    private Path resolve(String path) {
        Path resolved = root.resolve(path).normalize();
        if (!resolved.startsWith(root)) {
            throw new IllegalArgumentException("path '" + path + "' leaves the store " + root);
        }
        return resolved;
    }

    private static final class ChannelOutput implements Output {
        private final FileChannel channel;
        private final String name;
        private long size;

        ChannelOutput(FileChannel channel, long size, String name) {
            this.channel = channel;
            this.size = size;
            this.name = name;
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                try {
                    size += channel.write(bytes);
                } catch (IOException e) {
                    throw new IOException(name + ": writing at byte " + size + " failed: " + e.getMessage(), e);
                }
            }
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void sync() throws IOException {
            channel.force(true);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    private static final class ChannelInput implements Input {
        private final FileChannel channel;
        private final String name;
        private final long size;

        ChannelInput(FileChannel channel, String name) throws IOException {
            this.channel = channel;
            this.name = name;
            this.size = channel.size();
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void read(long position, ByteBuffer out) throws IOException {
            long offset = position;
            while (out.hasRemaining()) {
                int count = read(out, offset);
                if (count < 0) {
                    throw new EOFException(name + ": ends at byte " + offset + ", " + out.remaining()
                            + " more bytes were expected: truncated");
                }
                offset += count;
            }
        }

        private int read(ByteBuffer out, long offset) throws IOException {
            try {
                return channel.read(out, offset);
            } catch (IOException e) {
                throw new IOException(name + ": reading at byte " + offset + " failed: " + e.getMessage(), e);
            }
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
