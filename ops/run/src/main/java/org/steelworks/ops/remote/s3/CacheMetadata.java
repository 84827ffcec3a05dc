package org.steelworks.ops.remote.s3;

import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.hub.BlobLock;

/**
 * Metadata about the files in the S3 cache. It is stored separately from them, because jobs read whole folders.
 * Thread-safe.
 */
record CacheMetadata(S3Cache cache) {
    private static final long LOCK_POLL_NS = 200_000_000;

    private Path file(String kind, String name) {
        return cache.root().resolve(kind).resolve(Sha256.of(name));
    }

    /** The file that stores an object's ETag and serves as its download lock. */
    private Path etagFile(S3Url url) {
        return file("versions", url.toString());
    }

    private Path listingFile(S3Input input) {
        return file("listings", input.part() + " " + input.url());
    }

    /** Whether this version of the object is cached and the local file is unmodified. */
    boolean isCurrent(S3Object object) throws IOException {
        Path etagFile = etagFile(object.url());
        return fingerprint(object.url()).equals(fingerprint(object))
                && Files.exists(etagFile)
                && Files.readString(etagFile).equals(object.etag());
    }

    private static String fingerprint(S3Object object) {
        return object.bytes() + " " + object.modified().toEpochMilli() + " "
                + object.url().key();
    }

    private String fingerprint(S3Url url) {
        File file = cache.path(url).toFile();
        return file.isFile() ? file.length() + " " + file.lastModified() + " " + url.key() : "";
    }

    /**
     * Acquires an object's download lock, which covers all threads and processes. Calls {@code onWait} repeatedly while
     * waiting.
     */
    BlobLock lock(S3Url url, Runnable onWait) throws IOException {
        while (!Thread.currentThread().isInterrupted()) {
            Optional<BlobLock> lock = BlobLock.tryAcquire(etagFile(url));
            if (lock.isPresent()) {
                return lock.get();
            }
            onWait.run();
            LockSupport.parkNanos(LOCK_POLL_NS);
        }
        throw new InterruptedIOException(url + ": the download was stopped");
    }

    /**
     * Deletes the cached file and records the ETag of the version about to be downloaded. The caller must hold the
     * lock.
     */
    void prepareDownload(S3Object object) throws IOException {
        Disk.delete(cache.path(object.url()));
        Files.writeString(etagFile(object.url()), object.etag());
    }

    /** Saves an input's complete object list, before the objects are downloaded. */
    void saveListing(S3Input input, List<S3Object> objects) throws IOException {
        Path file = listingFile(input);
        Path tempFile = Files.createDirectories(file.getParent()).resolve(UUID.randomUUID() + ".tmp");
        Disk.publish(
                Files.write(
                        tempFile,
                        objects.stream().map(CacheMetadata::fingerprint).toList()),
                file);
    }

    /** Whether all objects of the input's last saved listing are cached. */
    boolean isComplete(S3Input input) throws IOException {
        try (Stream<String> lines = Files.lines(listingFile(input))) {
            return lines.allMatch(
                    line -> line.equals(fingerprint(new S3Url(input.url().bucket(), line.split(" ", 3)[2]))));
        } catch (NoSuchFileException neverListed) {
            return false;
        }
    }
}
