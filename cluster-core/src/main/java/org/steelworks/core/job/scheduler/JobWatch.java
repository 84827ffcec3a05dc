package org.steelworks.core.job.scheduler;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.Trust;
import org.steelworks.core.home.FolderCheck;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.KindRule;
import org.steelworks.core.schedule.RunningTime;

/**
 * Builds {@link JobView}s, tracks why queued jobs are waiting, and publishes changed jobs to watchers in periodic
 * batches.
 */
@NullUnmarked
final class JobWatch {
    /**
     * The maximum number of backlog jobs, and of changed jobs, sent to a watcher per batch. The outbound queue to
     * another node drops messages when it is full.
     */
    static final int PAGE_SIZE = 200;

    /**
     * The jobs still to send to a watcher: the backlog from before it subscribed, and changes, which bypass the
     * backlog.
     */
    private record Unsent(Set<JobId> backlog, Set<JobId> changed) {}

    private final Map<JobId, Reason> waitReasons = new HashMap<>();
    private final Map<ActorRef<JobView>, Unsent> watchers = new HashMap<>();

    void changed(JobId job) {
        watchers.values().forEach(unsent -> unsent.changed().add(job));
    }

    void waitReasons(Map<JobId, Reason> reasons) {
        reasons.forEach((job, reason) -> {
            if (!reason.equals(waitReasons.get(job))) {
                changed(job);
            }
        });
        waitReasons.keySet().stream().filter(job -> !reasons.containsKey(job)).forEach(this::changed);
        waitReasons.clear();
        waitReasons.putAll(reasons);
    }

    /** Returns the final view of a job that is being deleted. */
    JobView deletedView(Job job, boolean withFiles) {
        return new JobView(
                job.id(),
                job.name(),
                job.kind(),
                job.state(),
                withFiles ? ReasonCode.FILES_DELETED.of() : Reason.plain("deleted"),
                job.priority(),
                job.step(),
                job.steps(),
                null,
                null,
                job.generation(),
                job.workers(),
                "",
                job.submittedMs(),
                job.changedMs(),
                null,
                job.owner(),
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    /** Sends a deleted job's final view to all watchers. */
    void publishDeleted(JobView finalView) {
        watchers.keySet().forEach(watcher -> watcher.tell(finalView));
    }

    /**
     * Updates the set of watchers. A new watcher gets the first page of all jobs now, and another page on each
     * {@link #publish}.
     *
     * @param views returns null for a deleted job
     */
    void watchers(Set<ActorRef<JobView>> currentWatchers, List<JobId> allJobs, Function<JobId, JobView> views) {
        watchers.keySet().retainAll(currentWatchers);
        for (ActorRef<JobView> watcher : currentWatchers) {
            if (!watchers.containsKey(watcher)) {
                Unsent unsent = new Unsent(new LinkedHashSet<>(allJobs), new LinkedHashSet<>());
                watchers.put(watcher, unsent);
                sendPage(watcher, unsent.backlog(), views);
            }
        }
    }

    /**
     * Sends one batch of updates to each watcher.
     *
     * @param views returns null for a deleted job
     */
    void publish(Function<JobId, JobView> views) {
        watchers.forEach((watcher, unsent) -> {
            sendPage(watcher, unsent.backlog(), views);
            sendPage(watcher, unsent.changed(), views);
        });
    }

    private static void sendPage(ActorRef<JobView> watcher, Set<JobId> jobs, Function<JobId, JobView> views) {
        for (JobId job : jobs.stream().limit(PAGE_SIZE).toList()) {
            jobs.remove(job);
            JobView view = views.apply(job);
            if (view != null) {
                watcher.tell(view);
            }
        }
    }

    /**
     * Builds the view of a job.
     *
     * @param journalled its newest generation in the journal, or null
     * @param slot its run, or null
     * @param shortage see {@link KindRule#shortage}
     * @param time null if the job has no time limit
     */
    JobView view(
            Job job, JobEvent.Regrouped journalled, Trust assessed, RunSlot slot, Reason shortage, RunningTime time) {
        RunUpdate.Progress progress = slot == null ? null : slot.progress();
        RunUpdate.UnitProgress unitProgress = slot == null ? null : slot.unitProgress();
        Reason waitReason = slot == null ? Reason.NONE : slot.waitReason();
        boolean released = slot != null && slot.hasReleasedWorkers();
        Reason reason = job.reason();
        Reason obstacle = waitReasons.getOrDefault(job.id(), Reason.NONE);
        if (job.state() == JobState.QUEUED && FolderCheck.isObstacle(obstacle)) {
            reason = obstacle;
        } else if (job.state() == JobState.QUEUED) {
            Reason wait =
                    shortage.isEmpty() ? waitReasons.getOrDefault(job.id(), ReasonCode.JOB_STARTS.of()) : shortage;
            boolean isOver = reason.is(ReasonCode.PAUSED_FOR_KIND)
                    || reason.is(ReasonCode.WAITS_FOR_GPU_MEMORY)
                    || FolderCheck.isObstacle(reason);
            reason = job.isPaused() && shortage.isEmpty() && !isOver ? reason.withDetail(wait) : wait;
        } else if (slot != null && slot.crash() != null) {
            reason = ReasonCode.RESTART_PENDING.of();
        } else if (slot != null && slot.isPausing() && job.state() != JobState.STOPPING) {
            reason = slot.pauseReason()
                    .withDetail(released && !waitReason.isEmpty() ? waitReason : ReasonCode.STOP_SAVES.of());
        } else if (!shortage.isEmpty()) {
            reason = shortage;
        } else if (job.state().active() && !waitReason.isEmpty()) {
            reason = waitReason;
        } else if (job.state() == JobState.RUNNING && unitProgress != null) {
            reason = unitProgress.message();
        } else if (job.state() == JobState.RUNNING) {
            reason = waitReasons.getOrDefault(job.id(), reason);
        }
        // No review reaches a job that has a run, so the label waits until the run has read its folder.
        Trust known = slot != null && assessed.state() == Trust.State.AUDITED ? Trust.UNKNOWN : assessed;
        Trust trust = slot == null || slot.trust() == null ? known : slot.trust();
        if (job.state() == JobState.SUCCEEDED && trust.isDoubtful()) {
            // The caveat of a job that ended with a dispute says the same, unless a finding has explained the dispute
            // since.
            List<Reason> caveats = reason.is(ReasonCode.LIST) ? reason.arguments() : List.of(reason);
            reason = trust.reason()
                    .and(Reason.combine(caveats.stream()
                            .filter(caveat -> !caveat.is(ReasonCode.AUDIT_DISPUTED))
                            .toList()));
        }
        JobView.Results results = slot == null || slot.results() == null ? job.results() : slot.results();
        // An evaluation that follows a run may discover more questions after its first progress report.
        long steps = Math.max(job.step(), unitProgress == null ? job.steps() : unitProgress.unitsTotal());
        RunUpdate.Regrouped group = slot == null ? null : slot.group();
        long stepGeneration = progress == null ? job.generation() : progress.generation();
        long generation = stepGeneration;
        int workers = progress == null ? job.workers() : progress.workers();
        if (group != null) {
            generation = group.generation();
            workers = group.members().size();
        } else if (journalled != null) {
            generation = journalled.generation();
            workers = journalled.workers();
        }
        return new JobView(
                job.id(),
                job.name(),
                job.kind(),
                job.state(),
                reason,
                job.priority(),
                slot == null ? job.step() : slot.displayStep(job.step()),
                steps,
                progress == null ? results.loss() : Double.valueOf(progress.loss()),
                progress == null || released ? null : progress.tokensPerSecond(),
                generation,
                job.isPaused() || released ? 0 : workers,
                job.dir(),
                job.submittedMs(),
                job.changedMs(),
                unitProgress == null ? null : unitProgress.preprocessingStats(),
                job.owner(),
                journalled == null ? 0 : journalled.lostSteps(),
                group == null
                        ? null
                        : new JobView.Training(
                                group.members(),
                                group.device(),
                                stepGeneration,
                                progress == null ? null : progress.leading()),
                job.group(),
                job.exempt(),
                results,
                job.isTraining() ? trust : null,
                time);
    }
}
