package org.steelworks.ops.remote.s3;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.steelworks.core.s3.S3Url;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Downloads one version of an object with parallel range requests. An interrupted range resumes at its last written
 * byte.
 */
record Download(Requests requests, S3Object object, Path target, long partBytes, LongConsumer progress) {
    private static final int BUFFER_BYTES = 256 << 10;

    void run() throws IOException {
        Files.createDirectories(target.toAbsolutePath().getParent());
        PartialFile partial = new PartialFile(object, target, partBytes);
        BitSet completedParts = partial.resume();
        try (FileChannel file =
                FileChannel.open(partial.dataFile(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            Parallel.run(partial.partCount(), Requests.MAX_CONCURRENT, part -> {
                AtomicLong position = new AtomicLong(part * partBytes);
                long end = Math.min(object.bytes(), position.get() + partBytes);
                if (completedParts.get(part)) {
                    progress.accept(end - position.get());
                } else {
                    requests.send(object.url(), position::get, client -> downloadRange(client, file, position, end));
                    file.force(false);
                    partial.markCompleted(part);
                }
            });
        }
        partial.publish();
    }

    private Void downloadRange(S3Client client, FileChannel file, AtomicLong position, long end) throws IOException {
        S3Url url = object.url();
        ResponseInputStream<GetObjectResponse> body = client.getObject(get -> get.bucket(url.bucket())
                .key(url.key())
                .ifMatch(object.etag())
                .range("bytes=" + position.get() + "-" + (end - 1)));
        try {
            // Some servers ignore the If-Match or Range header.
            if (!object.etag().equals(S3Storage.quoted(body.response().eTag()))) {
                throw S3Failure.changed(url);
            }
            if (body.response().contentRange() == null && end - position.get() != object.bytes()) {
                throw new S3Failure(
                        S3Failure.Kind.REFUSED,
                        url,
                        "the server does not support range requests",
                        "Check AWS_ENDPOINT_URL and any proxy");
            }
            byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, end - position.get())];
            while (position.get() < end) {
                int count = body.readNBytes(buffer, 0, (int) Math.min(buffer.length, end - position.get()));
                if (count == 0) {
                    throw new EOFException("the response ended early");
                }
                write(file, ByteBuffer.wrap(buffer, 0, count), position);
                progress.accept(count);
            }
            body.close();
            return null;
        } finally {
            if (position.get() < end) {
                // Abort, because close() would drain the rest of the response.
                body.abort();
            }
        }
    }

    private void write(FileChannel file, ByteBuffer bytes, AtomicLong position) {
        try {
            while (bytes.hasRemaining()) {
                position.addAndGet(file.write(bytes, position.get()));
            }
        } catch (IOException e) {
            throw new Requests.DiskFailure(target, e);
        }
    }
}
