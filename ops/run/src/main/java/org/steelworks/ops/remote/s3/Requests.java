package org.steelworks.ops.remote.s3;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.io.Futures;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.http.TrustedCertificates;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Sends S3 requests through the AWS SDK. Implements its own retries, because the SDK cannot resume an interrupted
 * response. Thread-safe.
 */
final class Requests implements AutoCloseable {
    /**
     * The maximum number of requests in flight. One connection to S3 carries about 90 MB/s, so these fill a link of 10
     * Gbit/s.
     */
    static final int MAX_CONCURRENT = 16;

    private static final Duration MAX_BACKOFF = Duration.ofSeconds(20);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final Logger LOG = LoggerFactory.getLogger(Requests.class);

    /**
     * One attempt at a request. An {@link IOException} is treated as a network failure, whereas a {@link DiskFailure}
     * is never retried.
     */
    interface Request<T> {
        T send(S3Client client) throws IOException;
    }

    /** Wraps a local file error, so that it propagates through the SDK. */
    static final class DiskFailure extends UncheckedIOException {
        DiskFailure(Path file, IOException cause) {
            super(new IOException(
                    file + ": " + Futures.message(cause) + ". Check the disk and its free space, and try again",
                    cause));
        }
    }

    private final S3Settings settings;
    private final String server;
    private final AwsCredentialsProvider credentials;
    private final WatchedHttp http;
    private final S3Client client;
    private final Semaphore slots = new Semaphore(MAX_CONCURRENT, true);

    Requests(S3Settings settings) {
        this.settings = settings;
        Optional<URI> endpoint = settings.endpoint();
        server = endpoint.map(URI::toString).orElse("S3");
        credentials = credentials(settings);
        http = new WatchedHttp(
                new ProxiedHttp(httpClientBuilder(settings), settings.environment()), settings.idleTimeout());
        // many compatible servers refuse the SDK's newer checksums, so uploads carry Content-MD5
        S3ClientBuilder builder = S3Client.builder()
                .httpClient(http)
                .credentialsProvider(credentials)
                .region(settings.firstVariable("AWS_REGION", "AWS_DEFAULT_REGION")
                        .map(Region::of)
                        .orElseGet(Requests::profileRegion))
                .crossRegionAccessEnabled(endpoint.isEmpty())
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .overrideConfiguration(all -> all.retryStrategy(AwsRetryStrategy.doNotRetry()));
        boolean virtualHosts = settings.firstVariable("STEEL_S3_ADDRESSING").equals(Optional.of("virtual"));
        endpoint.ifPresent(uri -> builder.endpointOverride(uri).forcePathStyle(!virtualHosts));
        client = builder.build();
    }

    private static Apache5HttpClient.Builder httpClientBuilder(S3Settings settings) {
        Apache5HttpClient.Builder builder = Apache5HttpClient.builder()
                .maxConnections(MAX_CONCURRENT)
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(settings.idleTimeout());
        try {
            TrustedCertificates.fromEnvironment(settings.environment(), List.of("AWS_CA_BUNDLE"))
                    .ifPresent(managers -> builder.tlsTrustManagersProvider(() -> managers));
        } catch (HubException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return builder;
    }

    private static AwsCredentialsProvider credentials(S3Settings settings) {
        Optional<String> id = settings.firstVariable("AWS_ACCESS_KEY_ID");
        if (id.isEmpty()) {
            return new CredentialChain();
        }
        String secret = settings.firstVariable("AWS_SECRET_ACCESS_KEY")
                .orElseThrow(() -> new IllegalArgumentException(
                        "AWS_ACCESS_KEY_ID is set without AWS_SECRET_ACCESS_KEY: set both"));
        Optional<String> token = settings.firstVariable("AWS_SESSION_TOKEN");
        return StaticCredentialsProvider.create(
                token.isPresent()
                        ? AwsSessionCredentials.create(id.get(), secret, token.get())
                        : AwsBasicCredentials.create(id.get(), secret));
    }

    private static Region profileRegion() {
        try {
            return new AwsProfileRegionProvider().getRegion();
        } catch (SdkException noRegion) {
            // AWS redirects to the bucket's region, and most other servers accept this one
            return Region.US_EAST_1;
        }
    }

    <T> T send(S3Url url, Request<T> request) throws IOException {
        return send(url, () -> 0, request);
    }

    /**
     * Sends a request with retries.
     *
     * @param progress an increasing progress counter. An attempt that advances it resets the failure count.
     */
    <T> T send(S3Url url, LongSupplier progress, Request<T> request) throws IOException {
        int failures = 0;
        while (true) {
            long progressBefore = progress.getAsLong();
            try {
                return sendOnce(url, request);
            } catch (S3Failure e) {
                failures = progress.getAsLong() > progressBefore ? 0 : failures + 1;
                if (e.kind() != S3Failure.Kind.UNREACHABLE || failures >= settings.maxAttempts()) {
                    throw e;
                }
                LOG.debug("Retrying after: {}", e.getMessage());
                long maxBackoffNs = Math.min(
                        MAX_BACKOFF.toNanos(), (settings.initialBackoff().toNanos() << Math.min(failures, 16)) / 2);
                pause(ThreadLocalRandom.current().nextLong(maxBackoffNs / 2, maxBackoffNs + 1));
            }
        }
    }

    /** Sends a request without retries. */
    <T> T sendOnce(S3Url url, Request<T> request) throws IOException {
        try {
            slots.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw stopped(url);
        }
        try {
            credentials.resolveCredentials();
            return request.send(client);
        } catch (IOException | SdkException | UncheckedIOException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw stopped(url);
            }
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof DiskFailure disk) {
                    throw disk.getCause();
                } else if (cause instanceof CredentialChain.Unavailable unavailable) {
                    throw unavailable.at(url);
                } else if (cause instanceof HubException invalidProxy) {
                    throw new S3Failure(S3Failure.Kind.REFUSED, url, invalidProxy.reason(), invalidProxy.hint());
                }
            }
            throw e instanceof S3Failure known ? known : SdkFailures.of(url, server, e);
        } finally {
            http.stopWatching();
            slots.release();
        }
    }

    private static void pause(long nanos) {
        long deadlineNs = System.nanoTime() + nanos;
        for (long remainingNs = nanos;
                remainingNs > 0 && !Thread.currentThread().isInterrupted();
                remainingNs = deadlineNs - System.nanoTime()) {
            LockSupport.parkNanos(remainingNs);
        }
    }

    private static InterruptedIOException stopped(S3Url url) {
        return new InterruptedIOException(url + ": the transfer was stopped");
    }

    @Override
    public void close() {
        client.close();
        http.close();
    }
}
