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
 * An unfinished download: two hidden files beside its target. One has the data. The other names the object's version, followed by one
 * byte for each part, which is set once the part is on the disk.
 */
record PartialFile(S3Object object, Path target, long partBytes) {

    Path data() {
        return hidden(".partial");
    }

    Path marks() {
        return hidden(".parts");
    }

    /** The target's name may be too long for a suffix. */
    private Path hidden(String suffix) {
        return target.resolveSibling(
                ".s3-" + Sha256.of(target.getFileName().toString()).substring(0, 32) + suffix);
    }

    int parts() {
        return Math.toIntExact((object.bytes() + partBytes - 1) / partBytes);
    }

    private String version() {
        return object.etag() + " " + object.bytes() + " " + partBytes + "\n";
    }

    /** The parts of this version that are on the disk. */
    BitSet done() throws IOException {
        BitSet done = new BitSet();
        String version = version();
        String text = Files.exists(data()) && Files.exists(marks())
                ? Files.readString(marks(), StandardCharsets.ISO_8859_1)
                : "";
        if (text.startsWith(version)) {
            for (int i = version.length(); i < text.length(); i++) {
                done.set(i - version.length(), text.charAt(i) == 1);
            }
        }
        return done;
    }

    /** Returns the finished parts, after discarding those of any other version. */
    BitSet resume() throws IOException {
        BitSet done = done();
        if (done.isEmpty()) {
            Files.deleteIfExists(data());
            Files.writeString(marks(), version(), StandardCharsets.ISO_8859_1);
        }
        return done;
    }

    void finished(int part) throws IOException {
        try (FileChannel file = FileChannel.open(marks(), StandardOpenOption.WRITE)) {
            Disk.write(file.position((long) version().length() + part), ByteBuffer.wrap(new byte[] {1}));
        }
    }

    /** The file gets the object's time, so that all copies of it agree. */
    void publish() throws IOException {
        Files.setLastModifiedTime(data(), FileTime.from(object.modified()));
        Disk.rename(data(), target);
        Files.delete(marks());
    }
}
