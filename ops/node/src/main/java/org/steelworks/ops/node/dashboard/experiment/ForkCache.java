package org.steelworks.ops.node.dashboard.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.LruMap;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.ForkSpec;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.RunComparison;
import org.steelworks.ops.run.recipe.FolderRecipe;

/** Caches fork relations and run comparisons between page refreshes. Thread-safe. Blocks on disk I/O. */
public final class ForkCache {

    private static final Logger LOG = LoggerFactory.getLogger(ForkCache.class);
    private static final int MAX_CACHED_JOBS = 10_000;
    private static final int MAX_CACHED_COMPARISONS = 16;

    /** A comparison reads whole ledgers, so it stays cached for this multiple of the time that it took. */
    private static final int TTL_FACTOR = 20;

    private record CachedComparison(RunComparison comparison, long validUntilNs) {}

    private final Map<JobId, Optional<ForkSpec>> forks = new LruMap<>(MAX_CACHED_JOBS);
    private final Map<List<Path>, CachedComparison> comparisons = new LruMap<>(MAX_CACHED_COMPARISONS);

    public ForkTree tree(JobView job, ClusterSnapshot snapshot) {
        return ForkTree.of(job, snapshot.jobs(), this::fork);
    }

    private @Nullable ForkSpec fork(JobView job) {
        synchronized (forks) {
            if (!forks.containsKey(job.id())) {
                try {
                    Path dir = Path.of(job.dir());
                    String text = FolderRecipe.recorded(dir);
                    if (text.isEmpty()) {
                        return null;
                    }
                    forks.put(job.id(), Optional.ofNullable(RecipeReader.fork(text, RunFolder.RECIPE, dir)));
                } catch (IOException | RecipeException e) {
                    LOG.warn(
                            "Job {} is not shown as a fork, because its recipe cannot be read: {}",
                            job.id(),
                            e.toString());
                    forks.put(job.id(), Optional.empty());
                }
            }
            return forks.get(job.id()).orElse(null);
        }
    }

    public RunComparison compare(List<JobView> jobs) throws IOException {
        List<Path> runs = jobs.stream().map(job -> Path.of(job.dir())).toList();
        synchronized (comparisons) {
            CachedComparison cached = comparisons.get(runs);
            long startNs = System.nanoTime();
            if (cached == null || startNs - cached.validUntilNs() > 0) {
                RunComparison comparison = RunComparison.of(runs);
                cached = new CachedComparison(
                        comparison, System.nanoTime() + TTL_FACTOR * (System.nanoTime() - startNs));
                comparisons.put(runs, cached);
            }
            return cached.comparison();
        }
    }
}
