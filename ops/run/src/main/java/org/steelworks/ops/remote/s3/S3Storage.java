package org.steelworks.ops.remote.s3;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.S3Failure.Kind;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A client of S3-compatible storage. Opening one loads the SDK. Thread-safe. Its methods block and retry. They throw {@link S3Failure}
 * for the server or the network, {@link java.io.InterruptedIOException} after an interrupt, and another {@link IOException} for a disk.
 */
public final class S3Storage implements AutoCloseable {
    /** A small object. */
    public record Content(byte[] bytes, String etag) {}

    /** A listing is held in memory, where this many objects take about 300 MB. */
    private static final int MAX_OBJECTS = 1_000_000;

    static final int MAX_CONCURRENT_FILES = 8;

    private final Requests requests;
    private final long partBytes;
    /** Set once the server has refused a conditional write as not implemented, as Aliyun OSS does. */
    private volatile boolean lacksConditions;
    /** Set once the server has accepted an ETag only without its quotes, as Ceph RGW does. */
    private volatile boolean needsBareEtags;

    private S3Storage(S3Settings settings) {
        requests = new Requests(settings);
        partBytes = settings.partBytes();
    }

    /** Sends no request. Throws {@link IllegalArgumentException} if a variable has an invalid value. */
    public static S3Storage open(S3Settings settings) {
        return new S3Storage(settings);
    }

    long partBytes() {
        return partBytes;
    }

    /** All objects in a folder and below it, sorted by key. Markers of folders are left out. */
    public List<S3Object> list(S3Url folder) throws IOException {
        List<S3Object> objects = new ArrayList<>();
        String next = null;
        do {
            String token = next;
            ListObjectsV2Response page = requests.send(
                    folder,
                    client -> client.listObjectsV2(list -> list.bucket(folder.bucket())
                            .prefix(folder.prefix())
                            .encodingType(EncodingType.URL)
                            .continuationToken(token)));
            for (var entry : page.contents()) {
                if (!entry.key().endsWith("/")) {
                    objects.add(object(
                            validatedUrl(folder, entry.key()), entry.size(), entry.eTag(), entry.lastModified()));
                }
            }
            if (objects.size() > MAX_OBJECTS) {
                throw new S3Failure(
                        Kind.REFUSED,
                        folder,
                        "it has more than " + MAX_OBJECTS + " objects",
                        "Name its subfolders instead");
            }
            boolean more = Boolean.TRUE.equals(page.isTruncated());
            next = more ? page.nextContinuationToken() : null;
            if (more && (next == null || next.equals(token))) {
                throw new S3Failure(
                        Kind.REFUSED,
                        folder,
                        "the server does not continue its listing",
                        "Use a server that supports ListObjectsV2");
            }
        } while (next != null);
        objects.sort(Comparator.comparing(object -> object.url().key()));
        return objects;
    }

    private static S3Url validatedUrl(S3Url folder, String key) throws S3Failure {
        try {
            return folder.resolve(folder.relativize(new S3Url(folder.bucket(), key)));
        } catch (IllegalArgumentException e) {
            throw new S3Failure(
                    Kind.REFUSED,
                    folder,
                    "the key " + TextNode.valueOf(key) + " cannot be a file in this folder",
                    "Rename or delete that object");
        }
    }

    /** Returns an object's metadata, or empty if the object or its bucket does not exist. */
    public Optional<S3Object> head(S3Url url) throws IOException {
        return ifFound(url, client -> head(client, url));
    }

    private static S3Object head(S3Client client, S3Url url) {
        HeadObjectResponse head =
                client.headObject(get -> get.bucket(url.bucket()).key(url.key()));
        return object(url, head.contentLength(), head.eTag(), head.lastModified());
    }

    /**
     * Truncates the modification time to seconds, because listings have millisecond precision and HTTP headers do not.
     */
    private static S3Object object(S3Url url, Long bytes, String etag, Instant modified) {
        return new S3Object(
                url,
                bytes == null ? 0 : bytes,
                quoted(etag),
                modified == null ? Instant.EPOCH : modified.truncatedTo(ChronoUnit.SECONDS));
    }

    /** Normalizes an ETag to its quoted form, because some servers omit the quotes in some responses. */
    static String quoted(String etag) {
        return "\"" + Objects.toString(etag, "").replace("\"", "") + "\"";
    }

    /** Reads a small object, or returns empty if it does not exist. Fails if it is larger than {@code maxBytes}. */
    public Optional<Content> get(S3Url url, int maxBytes) throws IOException {
        return ifFound(url, client -> {
            ResponseInputStream<GetObjectResponse> body =
                    client.getObject(get -> get.bucket(url.bucket()).key(url.key()));
            try {
                byte[] bytes = body.readNBytes(maxBytes);
                if (body.read() >= 0) {
                    throw new S3Failure(
                            Kind.REFUSED,
                            url,
                            "the object has more than the expected " + maxBytes + " bytes",
                            "Check the URL");
                }
                body.close();
                return new Content(bytes, quoted(body.response().eTag()));
            } catch (IOException | RuntimeException e) {
                body.abort();
                throw e;
            }
        });
    }

    private <T> Optional<T> ifFound(S3Url url, Requests.Request<T> request) throws IOException {
        try {
            return Optional.of(requests.send(url, request));
        } catch (S3Failure e) {
            if (e.kind() == Kind.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Creates or replaces an object, and returns its ETag. */
    public String put(S3Url url, byte[] bytes) throws IOException {
        return write(url, bytes, client -> PutObjectRequest.builder());
    }

    /** Creates an object, or fails with {@link Kind#CHANGED} if it exists. */
    public String putIfAbsent(S3Url url, byte[] bytes) throws IOException {
        return putConditionally(url, bytes, null);
    }

    /** Replaces an object, or fails with {@link Kind#CHANGED} unless it has this ETag. */
    public String putIfMatch(S3Url url, byte[] bytes, String etag) throws IOException {
        try {
            return putConditionally(url, bytes, etag);
        } catch (S3Failure e) {
            throw e.kind() == Kind.NOT_FOUND ? S3Failure.changed(url) : e;
        }
    }

    /**
     * On a server without conditional writes, each attempt compares the ETag first. That is not atomic.
     *
     * @param etag null if the object must not exist
     */
    private String putConditionally(S3Url url, byte[] bytes, String etag) throws IOException {
        if (!lacksConditions) {
            try {
                return etag == null
                        ? write(url, bytes, client -> PutObjectRequest.builder().ifNoneMatch("*"))
                        : replace(url, bytes, etag);
            } catch (S3Failure e) {
                if (e.kind() != Kind.UNSUPPORTED) {
                    throw e;
                }
                lacksConditions = true;
            }
        }
        return write(url, bytes, client -> {
            if (!Objects.equals(etag, etagOrNull(client, url))) {
                throw S3Failure.changed(url);
            }
            return PutObjectRequest.builder();
        });
    }

    private static String etagOrNull(S3Client client, S3Url url) {
        try {
            return head(client, url).etag();
        } catch (AwsServiceException e) {
            if (e.statusCode() != 404) {
                throw e;
            }
            return null;
        }
    }

    /** Tries the other spelling of the ETag if the server rejects a condition that holds. */
    private String replace(S3Url url, byte[] bytes, String etag) throws IOException {
        boolean bareFirst = needsBareEtags;
        for (boolean bare : List.of(bareFirst, !bareFirst)) {
            try {
                String written = write(
                        url, bytes, client -> PutObjectRequest.builder().ifMatch(bare ? etag.replace("\"", "") : etag));
                needsBareEtags = bare;
                return written;
            } catch (S3Failure e) {
                if (e.kind() != Kind.CHANGED || !head(url).map(S3Object::etag).equals(Optional.of(etag))) {
                    throw e;
                }
            }
        }
        throw new S3Failure(Kind.UNSUPPORTED, url, "the server rejects a condition that holds", "Use another server");
    }

    /** @param condition runs before each attempt, and returns a request with its conditional headers */
    private String write(S3Url url, byte[] bytes, Requests.Request<PutObjectRequest.Builder> condition)
            throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        try {
            return requests.send(url, client -> {
                attempts.incrementAndGet();
                PutObjectRequest request = condition
                        .send(client)
                        .bucket(url.bucket())
                        .key(url.key())
                        .contentMD5(Md5Utils.md5AsBase64(bytes))
                        .build();
                return quoted(
                        client.putObject(request, RequestBody.fromBytes(bytes)).eTag());
            });
        } catch (S3Failure e) {
            // An earlier attempt may have succeeded even though its response was lost.
            if (e.kind() == Kind.CHANGED
                    && attempts.get() > 1
                    && head(url).filter(found -> found.bytes() == bytes.length).isPresent()) {
                return get(url, bytes.length)
                        .filter(found -> Arrays.equals(found.bytes(), bytes))
                        .orElseThrow(() -> e)
                        .etag();
            }
            throw e;
        }
    }

    /** Uploads a file, and returns the ETag. The object appears only when it is complete. */
    public String upload(Path file, S3Url url) throws IOException {
        return upload(file, 0, Files.size(file), url);
    }

    /** Uploads a range of a file, and returns the ETag. */
    public String upload(Path file, long offset, long length, S3Url url) throws IOException {
        return upload(file, offset, length, url, bytes -> {});
    }

    /** Uploads a small file as a multipart upload of one part, to check that the server accepts large files. */
    public void uploadAsMultipart(Path file, S3Url url) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            new Upload(requests, file, channel, url, bytes -> {}).multipart(0, channel.size(), partBytes);
        }
    }

    private String upload(Path file, long offset, long length, S3Url url, LongConsumer progress) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            return quoted(new Upload(requests, file, channel, url, progress).run(offset, length, partBytes));
        }
    }

    /** @param progress receives byte increments, on any thread */
    public void uploadAll(Map<S3Url, Path> files, LongConsumer progress) throws IOException {

        List<S3Url> urls = List.copyOf(files.keySet());
        Parallel.run(urls.size(), MAX_CONCURRENT_FILES, i -> {
            Path file = files.get(urls.get(i));
            upload(file, 0, Files.size(file), urls.get(i), progress);
        });
    }

    /**
     * Replaces a file atomically with this version of an object, or fails with {@link Kind#CHANGED}. It keeps the finished parts of an
     * earlier call. Only one caller at a time may download to a target.
     */
    public void download(S3Object object, Path target) throws IOException {
        downloadAll(Map.of(target, object), bytes -> {});
    }

    /** @param progress receives byte increments, on any thread */
    public void downloadAll(Map<Path, S3Object> files, LongConsumer progress) throws IOException {

        List<Path> targets = List.copyOf(files.keySet());
        Parallel.run(targets.size(), MAX_CONCURRENT_FILES, i -> {
            S3Object object = files.get(targets.get(i));
            new Download(requests, object, targets.get(i), partBytes, progress).run();
        });
    }

    /** Deletes objects in any order, and ignores missing ones. Each takes a request, because not all servers accept batches. */
    public void delete(Collection<S3Url> objects) throws IOException {
        List<S3Url> urls = List.copyOf(objects);
        Parallel.run(urls.size(), Requests.MAX_CONCURRENT, i -> {
            S3Url url = urls.get(i);
            ifFound(
                    url,
                    client -> client.deleteObject(
                            delete -> delete.bucket(url.bucket()).key(url.key())));
        });
    }

    @Override
    public void close() {
        requests.close();
    }
}
