package org.steelworks.core.job.scheduler;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.NullUnmarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.reason.ReasonCode;

/**
 * Applies the cluster's findings to the folders of training jobs that have no run, and journals each job's state. The
 * folder owns that state, so a new scheduler reviews all folders again. The work runs on another thread, in batches. Runs
 * in the scheduler's actor.
 */
@NullUnmarked
final class JobReviews {
    private static final Logger LOG = LoggerFactory.getLogger(JobScheduler.class);
    private static final int BATCH_SIZE = 200;
    private static final long RETRY_MS = 30_000;

    /** @param results lacks the jobs whose folders have no record, or could not be read */
    record Reviewed(List<Job> batch, Map<JobId, Trust> results, Map<JobId, String> failures)
            implements JobScheduler.Internal {}

    private final RunLauncher launcher;
    private final ActiveRuns runs;
    private final Clock clock;
    private final ActorRef<JobScheduler.Command> scheduler;
    private final Set<JobId> due = new LinkedHashSet<>();
    private final Map<JobId, String> failures = new LinkedHashMap<>();
    private final Map<JobId, Trust> unjournalled = new LinkedHashMap<>();
    private int findings = -1;
    private boolean reviewing;
    private long retriedMs;

    JobReviews(RunLauncher launcher, ActiveRuns runs, Clock clock, ActorRef<JobScheduler.Command> scheduler) {
        this.launcher = launcher;
        this.runs = runs;
        this.clock = clock;
        this.scheduler = scheduler;
    }

    /** A run may have missed the latest finding, or have ended before it opened its folder. */
    void onRunEnded(JobId job) {
        due.add(job);
    }

    /** A run's report replaces an earlier review. Only marks are journalled while it trains. */
    void onAssessed(JobTable table, JobId job, Trust trust) {
        unjournalled.remove(job);
        if (trust.isMarked() || table.trust(job).isMarked()) {
            unjournalled.put(job, trust);
        }
    }

    /** Returns whether reviews are due. */
    boolean onTick() {
        if (!failures.isEmpty() && Math.abs(clock.millis() - retriedMs) >= RETRY_MS) {
            retriedMs = clock.millis();
            due.addAll(failures.keySet());
        }
        return !due.isEmpty();
    }

    void onReviewed(JobTable table, Reviewed reviewed) {
        reviewing = false;
        for (Job before : reviewed.batch()) {
            JobId id = before.id();
            Trust result = reviewed.results().get(id);
            String failure = reviewed.failures().get(id);
            if (result == null && needsRecord(table, id)) {
                result = Trust.unreviewed(before.dir());
                failure = failure == null ? before.dir() + " has no record of its devices" : failure;
            }
            if (failure == null) {
                failures.remove(id);
            } else if (failures.put(id, failure) == null) {
                LOG.warn(
                        "The findings about devices cannot be applied to job {}, and will be tried again: {}",
                        id,
                        failure);
            }
            if (result != null
                    && table.find(id) != null
                    && table.find(id).attempt() == before.attempt()
                    && runs.find(id) == null) {
                unjournalled.put(id, result);
            }
        }
    }

    /** After a finding, a job stays audited only if its folder shows that the device took no part. */
    private static boolean needsRecord(JobTable table, JobId id) {
        Trust known = table.trust(id);
        return (known.state() == Trust.State.AUDITED || known.reason().is(ReasonCode.TRUST_UNREVIEWED))
                && table.devices().report().findings().stream().anyMatch(Finding::proven);
    }

    /** Starts the reviews that are due, and returns the next write. */
    Optional<JournalLink.Write> nextWrite(JobTable table, Consumer<JobId> onWritten) {
        startBatch(table);
        unjournalled
                .entrySet()
                .removeIf(entry -> table.find(entry.getKey()) == null
                        || table.trust(entry.getKey()).equals(entry.getValue()));
        Map<JobId, Trust> written = new LinkedHashMap<>(unjournalled);
        List<JobEvent> events = new ArrayList<>();
        written.forEach(
                (job, trust) -> events.add(new JobEvent.Assessed(table.fence(), clock.millis(), job.value(), trust)));
        return JournalLink.Write.ifAny(events, () -> written.keySet().forEach(onWritten));
    }

    private void startBatch(JobTable table) {
        List<Finding> known = table.devices().report().findings();
        if (known.size() != findings) {
            findings = known.size();
            table.all().forEach(job -> due.add(job.id()));
        }
        List<Job> batch = new ArrayList<>();
        for (Iterator<JobId> ids = due.iterator(); !reviewing && ids.hasNext() && batch.size() < BATCH_SIZE; ) {
            JobId id = ids.next();
            Job job = table.find(id);
            // An actor that is still stopping may still write to the folder.
            if (runs.find(id) != null || !runs.hasActor(id)) {
                ids.remove();
                if (job != null && job.isTraining() && job.attempt() > 0 && runs.find(id) == null) {
                    batch.add(job);
                } else {
                    failures.remove(id);
                }
            }
        }
        if (!batch.isEmpty()) {
            reviewing = true;
            Predicate<Job> isShared = runs.places().isShared(table);
            launcher.recipeThreads().execute(() -> scheduler.tell(review(batch, known, isShared)));
        }
    }

    /** Blocks on disk I/O. */
    private Reviewed review(List<Job> batch, List<Finding> known, Predicate<Job> isShared) {
        Reviewed reviewed = new Reviewed(batch, new HashMap<>(), new HashMap<>());
        for (Job job : batch) {
            try {
                Path dir = Path.of(job.dir());
                Optional<RunLauncher.Review> result = isShared.test(job)
                        ? launcher.assess(dir, known).map(trust -> new RunLauncher.Review(trust, true))
                        : launcher.review(dir, known);
                result.ifPresent(review -> {
                    reviewed.results().put(job.id(), review.trust());
                    if (!review.stored()) {
                        reviewed.failures().put(job.id(), job.dir() + " is in use or cannot be written");
                    }
                });
            } catch (IOException | RuntimeException e) {
                reviewed.failures().put(job.id(), Futures.message(e));
            }
        }
        return reviewed;
    }
}
