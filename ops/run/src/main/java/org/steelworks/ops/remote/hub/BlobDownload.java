package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.remote.hub.HubHttp.Response;
import org.steelworks.ops.remote.hub.HubHttp.RetryableException;

/**
 * Downloads one file into the cache. The data goes to a partial file ({@link PartialFiles}) from which a later attempt
 * can resume. That file is renamed to the blob only after its size and checksum are verified. Not thread-safe.
 */
final class BlobDownload {
    private static final int BUFFER_BYTES = 256 << 10;
    /** The Hugging Face Hub does not serve more than 50 GB to one request. */
    private static final long MAX_REQUEST_BYTES = 10_000_000_000L;

    private static final Duration LOCK_POLL = Duration.ofMillis(100);
    /**
     * The lock timeout as a multiple of the read timeout. It exceeds all retries of a live process, and its checksum
     * verification.
     */
    private static final int LOCK_TIMEOUT_FACTOR = 20;

    /** Requests a range of the file. The response has the status 200 or 206. */
    interface RangeRequest {
        Response open(ByteRange range) throws HubException, RetryableException;
    }

    private final HubSettings settings;
    private final HubHttp http;
    private final RangeRequest rangeRequest;
    private final Path blob;
    private final Path lockFile;
    private final RemoteFile file;
    private final HubProgress progress;
    private final LongConsumer onProgress;
    private final PartialFiles partials;
    private Path partial;

    /** @param onProgress receives the number of the file's bytes that are on disk */
    BlobDownload(
            HubSettings settings,
            HubHttp http,
            RangeRequest rangeRequest,
            Path blob,
            Path lockFile,
            RemoteFile file,
            HubProgress progress,
            LongConsumer onProgress) {
        this.settings = settings;
        this.http = http;
        this.rangeRequest = rangeRequest;
        this.blob = blob;
        this.lockFile = lockFile;
        this.file = file;
        this.progress = progress;
        this.onProgress = onProgress;
        this.partials = new PartialFiles(blob);
    }

    /** @throws IOException a {@link HubException} for a hub failure, any other type for a disk failure */
    void run() throws IOException {
        run(MAX_REQUEST_BYTES);
    }

    /** @param maxRequestBytes a larger file is requested in ranges of this size */
    void run(long maxRequestBytes) throws IOException {
        BlobLock lock = lock();
        try (lock) {
            for (boolean first = true; !file.existsWithSize(blob); first = false) {
                partial = partials.resume();
                if (first) {
                    // Only once, so that two downloads without a working lock cannot keep deleting each other's files.
                    partials.deleteExcept(partial);
                }
                try {
                    downloadAndVerify(maxRequestBytes);
                } catch (IOException e) {
                    boolean deletedByOtherProcess = !(e instanceof HubException) && Files.notExists(partial);
                    if (!deletedByOtherProcess) {
                        throw e;
                    }
                }
            }
            partials.deleteExcept(blob);
        }
    }

    private void downloadAndVerify(long maxRequestBytes) throws IOException {
        // the resumed bytes may be the corrupt ones, so a mismatch gets one attempt from scratch
        for (int attempt = 0; attempt < 2; attempt++) {
            transfer(maxRequestBytes);
            if (verified()) {
                Disk.publish(partial, blob);
                return;
            }
            Files.write(partial, new byte[0]);
        }
        Files.delete(partial);
        throw new HubException(
                HubException.Kind.FAILED,
                file.name() + " arrived twice with another size or checksum than expected, and was discarded",
                "check the proxy, or set " + http.origin().variable() + " to another "
                        + http.origin().kind());
    }

    private BlobLock lock() throws IOException {
        long lastSize = -1;
        long lastChangeNs = 0;
        while (true) {
            Optional<BlobLock> lock = BlobLock.tryAcquire(lockFile);
            if (lock.isPresent()) {
                return lock.get();
            }
            if (lastSize < 0) {
                progress.note("Waiting for another process that downloads " + file.name());
            }
            long size = partials.longest().toFile().length();
            if (size != lastSize) {
                lastSize = size;
                lastChangeNs = System.nanoTime();
                onProgress.accept(size);
            } else if (System.nanoTime() - lastChangeNs > settings.readTimeout().toNanos() * LOCK_TIMEOUT_FACTOR) {
                throw new HubException(
                        HubException.Kind.FAILED,
                        "another process holds " + lockFile + " and makes no progress with " + file.name(),
                        "end that process and run the command again");
            }
            Retries.pause(LOCK_POLL);
        }
    }

    private void transfer(long maxRequestBytes) throws IOException {
        try (FileChannel out = FileChannel.open(partial, StandardOpenOption.WRITE)) {
            Retries retries = new Retries(settings, progress);
            long maxBytesReceived = out.size();
            while (out.size() < file.size()) {
                try {
                    receive(out, ByteRange.next(out.size(), file.size(), maxRequestBytes));
                } catch (RetryableException e) {
                    if (out.size() > maxBytesReceived) {
                        maxBytesReceived = out.size();
                        retries.resetFailures();
                    }
                    retries.backOff(e);
                }
            }
            out.force(true);
        }
    }

    /** Reads one response into the file. */
    private void receive(FileChannel out, ByteRange range) throws IOException, RetryableException {
        long offset = range.from();
        try (Response response = rangeRequest.open(range)) {
            if (response.status() == 200) {
                offset = 0;
            } else if (!response.header("Content-Range").startsWith("bytes " + offset + "-")) {
                out.truncate(0);
                throw http.connectionLost(file.name(), new IOException("the server sent another range"));
            }
            out.truncate(offset).position(offset);
            byte[] buffer = new byte[BUFFER_BYTES];
            long end = response.status() == 200 ? file.size() : Math.min(range.end(), file.size());
            while (offset < end) {
                onProgress.accept(offset);
                Retries.checkInterrupt();
                ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, read(response, buffer, offset));
                while (bytes.hasRemaining()) {
                    offset += out.write(bytes);
                }
            }
            onProgress.accept(offset);
        }
    }

    private int read(Response response, byte[] buffer, long offset) throws RetryableException {
        try {
            int count = response.body().read(buffer);
            if (count < 0) {
                throw new IOException("it ended after " + offset + " of " + file.size() + " bytes");
            }
            return count;
        } catch (IOException e) {
            throw http.connectionLost(file.name(), e);
        }
    }

    /** Verifies the size and checksum of the whole file on disk, including resumed bytes. */
    private boolean verified() throws IOException {
        if (Files.size(partial) != file.size()) {
            return false;
        }
        MessageDigest digest = file.digest();
        try (InputStream in = new DigestInputStream(Files.newInputStream(partial), digest)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
        return HexFormat.of().formatHex(digest.digest()).equals(file.checksum());
    }
}
