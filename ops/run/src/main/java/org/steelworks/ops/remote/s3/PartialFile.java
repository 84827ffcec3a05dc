package org.steelworks.ops.remote.s3;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.BitSet;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;

/**
 * A resumable download, stored as two hidden files next to its target. The data file holds the content. The progress
 * file holds the object's version, followed by one byte per part that is set once the part is on disk.
 */
record PartialFile(S3Object object, Path target, long partBytes) {

    Path dataFile() {
        return hidden(".partial");
    }

    Path progressFile() {
        return hidden(".parts");
    }

    /**
     * Returns a hidden sibling path. It uses a hash of the target's name, because adding a suffix could exceed the file
     * name limit.
     */
    private Path hidden(String suffix) {
        return target.resolveSibling(
                ".s3-" + Sha256.of(target.getFileName().toString()).substring(0, 32) + suffix);
    }

    int partCount() {
        return Math.toIntExact((object.bytes() + partBytes - 1) / partBytes);
    }

    private String version() {
        return object.etag() + " " + object.bytes() + " " + partBytes + "\n";
    }

    /** The parts of this version that are on the disk. */
    BitSet completedParts() throws IOException {
        BitSet completedParts = new BitSet();
        String version = version();
        String text = Files.exists(dataFile()) && Files.exists(progressFile())
                ? Files.readString(progressFile(), StandardCharsets.ISO_8859_1)
                : "";
        if (text.startsWith(version)) {
            for (int i = version.length(); i < text.length(); i++) {
                completedParts.set(i - version.length(), text.charAt(i) == 1);
            }
        }
        return completedParts;
    }

    /** Returns the finished parts, after discarding those of any other version. */
    BitSet resume() throws IOException {
        BitSet completedParts = completedParts();
        if (completedParts.isEmpty()) {
            Files.deleteIfExists(dataFile());
            Files.writeString(progressFile(), version(), StandardCharsets.ISO_8859_1);
        }
        return completedParts;
    }

    void markCompleted(int part) throws IOException {
        try (FileChannel file = FileChannel.open(progressFile(), StandardOpenOption.WRITE)) {
            Disk.write(file.position((long) version().length() + part), ByteBuffer.wrap(new byte[] {1}));
        }
    }

    /**
     * Moves the data file to the target. Sets the object's modification time on it, so that all nodes' copies have the
     * same timestamp.
     */
    void publish() throws IOException {
        Files.setLastModifiedTime(dataFile(), FileTime.from(object.modified()));
        Disk.rename(dataFile(), target);
        Files.delete(progressFile());
    }
}
