package org.steelworks.ops.remote.s3;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * S3 connection settings.
 *
 * @param environment the standard AWS variables, including credentials
 * @param maxAttempts the maximum number of consecutive failures without progress
 * @param initialBackoff the maximum backoff after the first failure; it doubles with each further one
 * @param idleTimeout the idle timeout of a connection
 * @param partBytes the part size of a transfer; S3 requires at least 5 MiB
 */
public record S3Settings(
        Map<String, String> environment,
        int maxAttempts,
        Duration initialBackoff,
        Duration idleTimeout,
        long partBytes) {

    public static S3Settings ofEnvironment() {
        return of(System.getenv());
    }

    /** Eight attempts span about half a minute, in which S3 usually recovers from throttling. */
    public static S3Settings of(Map<String, String> environment) {
        String maxAttempts = environment.getOrDefault("AWS_MAX_ATTEMPTS", "").strip();
        if (!maxAttempts.matches("|[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(
                    "AWS_MAX_ATTEMPTS is '" + maxAttempts + "': give a whole number of at least 1");
        }
        return new S3Settings(
                environment,
                maxAttempts.isEmpty() ? 8 : Integer.parseInt(maxAttempts),
                Duration.ofMillis(300),
                Duration.ofMinutes(1),
                32L << 20);
    }

    public S3Settings withAttempts(int count) {
        return new S3Settings(environment, count, initialBackoff, idleTimeout, partBytes);
    }

    public S3Settings withIdleTimeout(Duration timeout) {
        return new S3Settings(environment, maxAttempts, initialBackoff, timeout, partBytes);
    }

    /** The value of the first of these variables that is set. */
    Optional<String> firstVariable(String... names) {
        return Stream.of(names)
                .map(name -> environment.getOrDefault(name, "").strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    /**
     * Returns the configured endpoint, or empty for the SDK's default. The error for an invalid value omits the value,
     * which may contain credentials.
     */
    Optional<URI> endpoint() {
        Optional<String> configured = firstVariable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
        if (configured.isPresent()
                && !configured
                        .get()
                        .matches("https?://([A-Za-z0-9.-]+|\\[[0-9a-fA-F:]+])(:[0-9]{1,5})?(/[\\w./~-]*)?")) {
            throw new IllegalArgumentException(
                    "AWS_ENDPOINT_URL is not the URL of a server: write https://HOST or http://HOST:PORT, without credentials");
        }
        return configured.map(URI::create);
    }

    @Override
    public String toString() {
        return "S3Settings[environment hidden]";
    }
}
