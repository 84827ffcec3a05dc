package org.steelworks.ops.node.http;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;

/** Stops the jobs of a revoked token, each with a checkpoint. */
record RevokedJobs(JobClient jobs) {
    private static final Logger LOG = LoggerFactory.getLogger(RevokedJobs.class);

    /** By then, every control node rejects the token, and the submissions that it had begun have been answered. */
    private static final Duration LAST_SUBMISSION = Duration.ofSeconds(70);

    /** Completes with the jobs that were told to stop. It fails if one may still run. */
    CompletionStage<List<JobId>> stop(JobOwner token) {
        long revokedMs = System.currentTimeMillis();
        CompletableFuture.delayedExecutor(LAST_SUBMISSION.toSeconds(), TimeUnit.SECONDS)
                .execute(() -> stop(token, revokedMs).exceptionally(failure -> {
                    LOG.warn("the token '{}' may have submitted jobs while it was revoked", token.name(), failure);
                    return List.of();
                }));
        return stop(token, 0);
    }

    private CompletionStage<List<JobId>> stop(JobOwner token, long submittedSinceMs) {
        return jobs.all().thenCompose(all -> {
            List<JobId> active = all.stream()
                    .filter(job -> token.owns(job) && !job.state().ended() && job.submittedMs() >= submittedSinceMs)
                    .map(JobView::id)
                    .toList();
            CompletionStage<?> stopped = CompletableFuture.completedFuture(null);
            for (JobId id : active) {
                stopped = stopped.thenCompose(_ -> stop(id));
            }
            return stopped.thenApply(_ -> active);
        });
    }

    /** A job may have ended by now, for example with its pipeline. */
    private CompletionStage<?> stop(JobId id) {
        return jobs.ask(replyTo -> new JobScheduler.Stop(id, replyTo))
                .exceptionallyCompose(failure -> jobs.job(id)
                        .thenCompose(job -> job.state().ended() || job.state() == JobState.STOPPING
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(failure)));
    }
}
