package org.steelworks.core.s3;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An object, or a folder of objects, in S3-compatible storage. The key is also a safe relative path.
 *
 * @param key without a slash at either end, and not percent-encoded; empty for the whole bucket
 */
public record S3Url(String bucket, String key) {
    private static final String SCHEME = "s3://";
    private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,254}");
    private static final Pattern CREDENTIAL_QUERY =
            Pattern.compile("(?i)[?&][\\w-]*(signature|credential|secret|key|token)[\\w-]*=");
    private static final int MAX_KEY_BYTES = 1024;

    /** @throws IllegalArgumentException with a message that does not quote the URL, which may hold credentials */
    public S3Url {
        if (!BUCKET.matcher(bucket).matches()) {
            throw invalid("no valid bucket name");
        }
        if (key.getBytes(StandardCharsets.UTF_8).length > MAX_KEY_BYTES) {
            throw invalid("a key of more than " + MAX_KEY_BYTES + " bytes");
        }
        if (key.chars().anyMatch(Character::isISOControl)) {
            throw invalid("a control character");
        }
        String enclosed = "/" + key + "/";
        if (!key.isEmpty() && (enclosed.contains("//") || enclosed.contains("/./") || enclosed.contains("/../"))) {
            throw invalid("an empty segment, '.' or '..'");
        }
    }

    /** Returns whether the text starts with {@code s3://}. It may still be invalid. */
    public static boolean isUrl(String text) {
        return text.regionMatches(true, 0, SCHEME, 0, SCHEME.length());
    }

    /**
     * Parses {@code s3://BUCKET/KEY}, with or without a trailing slash.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static S3Url parse(String text) {
        if (!isUrl(text)) {
            throw invalid("another scheme");
        }
        String[] parts = text.substring(SCHEME.length()).split("/", 2);
        if (parts[0].contains("@")
                || parts[0].contains(":")
                || CREDENTIAL_QUERY.matcher(text).find()) {
            throw new IllegalArgumentException("an S3 URL with credentials or a port: write s3://BUCKET/KEY, and set"
                    + " AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL");
        }
        return new S3Url(parts[0], parts.length == 1 ? "" : parts[1].replaceFirst("/$", ""));
    }

    /**
     * Recovers an S3 URL that was parsed as a {@link Path}, which collapses the double slash. Returns empty for an
     * ordinary path.
     */
    public static Optional<S3Url> fromPath(Path path) {
        String text = (path + "/").replaceFirst("/", "//");
        return isUrl(text) ? Optional.of(parse(text)) : Optional.empty();
    }

    private static IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException("an S3 URL with " + problem + ": write s3://BUCKET/KEY");
    }

    /** Returns the key prefix of the objects in this folder. */
    public String prefix() {
        return key.isEmpty() ? "" : key + "/";
    }

    public S3Url resolve(String relative) {
        return relative.isEmpty() ? this : new S3Url(bucket, prefix() + relative);
    }

    /** Returns whether {@code other} equals this URL or lies under it, comparing whole path segments. */
    public boolean contains(S3Url other) {
        return bucket.equals(other.bucket) && other.prefix().startsWith(prefix());
    }

    /** The inverse of {@link #resolve}. */
    public String relativize(S3Url descendant) {
        if (!contains(descendant)) {
            throw new IllegalArgumentException(descendant + " is not inside " + this);
        }
        return equals(descendant) ? "" : descendant.key.substring(prefix().length());
    }

    /** The last segment. */
    public String name() {
        return key.isEmpty() ? bucket : key.substring(key.lastIndexOf('/') + 1);
    }

    /** The enclosing folder. A bucket is its own parent. */
    public S3Url parent() {
        return new S3Url(bucket, key.substring(0, Math.max(0, key.lastIndexOf('/'))));
    }

    @Override
    public String toString() {
        return SCHEME + bucket + (key.isEmpty() ? "" : "/" + key);
    }
}
