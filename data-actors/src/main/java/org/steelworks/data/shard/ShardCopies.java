package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Futures;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * Maps the folders in recipes to this node's local copies. Paths without a copy are used unchanged. If {@code remote}
 * is null, nothing is downloaded.
 */
public record ShardCopies(List<Copy> copies, Remote remote) {
    /** No local copies. All paths are used unchanged. */
    public static final ShardCopies NONE = new ShardCopies(List.of());

    /**
     * A folder and its local copy.
     *
     * @param recipePath the path used in recipes
     * @param localPath the path on this node
     */
    public record Copy(Path recipePath, Path localPath) {
        public Copy {
            recipePath = recipePath.normalize();
            localPath = localPath.normalize();
            if (!recipePath.isAbsolute() || !localPath.isAbsolute()) {
                throw new IllegalArgumentException("a copy of " + recipePath + " at " + localPath
                        + ": both must be absolute paths, recipes name folders so");
            }
        }
    }

    /** Maintains the node's local copies of shards that are stored in S3. */
    public interface Remote {
        /**
         * Returns whether the local copies still have everything from their last download. Does not access the network.
         */
        boolean areComplete(List<S3Url> urls) throws IOException;

        /** Brings the copies up to date. */
        void fetch(List<S3Url> urls, HashProgress progress) throws IOException;
    }

    public ShardCopies {
        copies = List.copyOf(copies);
    }

    public ShardCopies(List<Copy> copies) {
        this(copies, null);
    }

    public ShardCopies withRemote(Remote newRemote) {
        return new ShardCopies(copies, newRemote);
    }

    /**
     * Opens shards after downloading those that are in S3.
     *
     * @param paths the paths in the recipe
     * @param digestsKnown whether {@code opener} checks expected digests. If so, S3 is contacted only if the local copies do
     *     not match.
     */
    public <T> T fetchAndOpen(
            List<String> paths, boolean digestsKnown, HashProgress progress, Futures.IoSupplier<T> opener)
            throws IOException {
        List<S3Url> urls =
                paths.stream().filter(S3Url::isUrl).map(S3Url::parse).distinct().toList();
        if (urls.isEmpty() || remote == null) {
            return opener.get();
        }
        if (digestsKnown && remote.areComplete(urls)) {
            try {
                return opener.get();
            } catch (InvalidShard e) {
                LoggerFactory.getLogger(ShardCopies.class).info("Updating the copies of {}: {}", urls, e.getMessage());
            }
        }
        remote.fetch(urls, progress);
        return opener.get();
    }

    /** Resolves a path on this node, using the copy of its closest enclosing folder. */
    public Path localPath(Path path) {
        Optional<S3Url> url = S3Url.fromPath(path);
        if (url.isPresent()) {
            return S3Cache.fromEnvironment().path(url.get());
        }
        Path normalized = path.normalize();
        Copy closest = null;
        for (Copy copy : copies) {
            boolean encloses = normalized.startsWith(copy.recipePath());
            if (encloses
                    && (closest == null
                            || copy.recipePath().getNameCount()
                                    > closest.recipePath().getNameCount())) {
                closest = copy;
            }
        }
        return closest == null
                ? path
                : closest.localPath().resolve(closest.recipePath().relativize(normalized));
    }
}
