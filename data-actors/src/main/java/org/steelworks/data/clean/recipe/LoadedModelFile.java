package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.data.clean.ModelFile;

/**
 * The digest of a model file at load time. Operators may memory-map the file, so a change on disk would switch models
 * in the middle of a job.
 */
final class LoadedModelFile implements ModelFile {
    private static final int BUFFER_BYTES = 1 << 20;

    private final Path path;
    private final Digest128 digest;
    private final long bytes;
    private volatile Stamp stamp;

    private LoadedModelFile(Path path, Stamp stamp, Digest128 digest, long bytes) {
        this.path = path;
        this.stamp = stamp;
        this.digest = digest;
        this.bytes = bytes;
    }

    /** A file's metadata. It includes the inode's ctime, which cannot be reset like the modification time. */
    static final class Stamp {
        /** Stored as a string so that it can be copied between processes. */
        private final String attributes;

        private Stamp(Map<String, Object> attributes) {
            this.attributes = new TreeMap<>(attributes).toString();
        }

        static Stamp of(Path path) throws IOException {
            return new Stamp(Files.readAttributes(path, "unix:size,lastModifiedTime,ctime,ino,dev"));
        }

        private boolean matches(Stamp other) {
            return attributes.equals(other.attributes);
        }
    }

    /**
     * Hashes the whole file.
     *
     * @param before the file's stamp from before it was first read
     * @throws IOException if the file is unreadable or has changed since that stamp
     */
    static LoadedModelFile read(Path path, Stamp before) throws IOException {
        DigestStream digest = new DigestStream();
        long bytes;
        try {
            bytes = digest(path, digest);
            if (!Stamp.of(path).matches(before)) {
                throw new IOException("it was changed while it was read; start again when it no longer changes");
            }
        } catch (IOException e) {
            throw new IOException("model file " + path + " cannot be read: " + reason(e), e);
        }
        return new LoadedModelFile(path, before, digest.digest(), bytes);
    }

    private static long digest(Path path, DigestStream digest) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        long bytes = 0;
        try (FileChannel channel = FileChannel.open(path)) {
            for (int read = channel.read(buffer); read >= 0; read = channel.read(buffer.clear())) {
                bytes += read;
                digest.put(buffer.flip());
            }
        }
        return bytes;
    }

    private static String reason(IOException e) {
        return e instanceof NoSuchFileException
                ? "it is missing"
                : e.getMessage() == null ? e.toString() : e.getMessage();
    }

    Digest128 digest() {
        return digest;
    }

    long bytes() {
        return bytes;
    }

    @Override
    public String path() {
        return path.toString();
    }

    @Override
    public Optional<String> detectChange() {
        try {
            Stamp current = Stamp.of(path);
            if (current.matches(stamp)) {
                return Optional.empty();
            }
            Optional<String> change = detectContentChange();
            if (change.isEmpty()) {
                stamp = current;
            }
            return change;
        } catch (IOException e) {
            return Optional.of(changeMessage(reason(e)));
        }
    }

    @Override
    public Optional<String> detectContentChange() {
        DigestStream current = new DigestStream();
        try {
            digest(path, current);
        } catch (IOException e) {
            return Optional.of(changeMessage(reason(e)));
        }
        return current.digest().equals(digest) ? Optional.empty() : Optional.of(changeMessage("its content differs"));
    }

    private String changeMessage(String detail) {
        return "the model file " + path + " was changed during the job (" + detail
                + "); restore it and start again to resume, or start again with the new file to redo all the " + "work";
    }
}
