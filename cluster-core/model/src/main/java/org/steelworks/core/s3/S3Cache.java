package org.steelworks.core.s3;

import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.hub.HubCache;

/**
 * The local cache of S3 objects. A recipe's text contains S3 URLs, and its parsed {@code RunSpec} contains the
 * corresponding cache paths.
 */
public record S3Cache(Path root) {
    /** The environment variable that names the folder. */
    public static final String ENV_VARIABLE = "STEEL_S3_CACHE";

    public static S3Cache fromEnvironment() {
        HubCache variables = HubCache.ofProcess();
        return new S3Cache(variables
                .path(ENV_VARIABLE)
                .orElseGet(() -> variables.userCacheDir().resolve("steelworks/s3")));
    }

    private Path objects() {
        return root.resolve("objects");
    }

    /** Returns the path of the cached copy, which may not exist. */
    public Path path(S3Url url) {
        return objects().resolve(url.bucket()).resolve(url.key());
    }

    /** The inverse of {@link #path}; empty for a path outside the cache. */
    public Optional<S3Url> url(Path path) {
        if (!path.startsWith(objects()) || path.equals(objects())) {
            return Optional.empty();
        }
        String[] parts = objects().relativize(path).toString().split("/", 2);
        return Optional.of(new S3Url(parts[0], parts.length == 1 ? "" : parts[1]));
    }

    public boolean contains(Path path) {
        return url(path).isPresent();
    }

    /**
     * Returns the S3 URL of a path in the cache, for use in recipes and on other machines. Other paths are returned
     * unchanged.
     */
    public String toPortableName(String path) {
        return url(Path.of(path)).map(S3Url::toString).orElse(path);
    }

    /** The inverse of {@link #toPortableName}. */
    public String toLocalPath(String urlOrPath) {
        return S3Url.isUrl(urlOrPath) ? path(S3Url.parse(urlOrPath)).toString() : urlOrPath;
    }
}
