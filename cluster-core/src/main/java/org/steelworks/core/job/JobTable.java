package org.steelworks.core.job;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.WorkerHours;

/**
 * All jobs, rebuilt from the journal. An event with a fencing number below the highest one seen comes from a superseded
 * scheduler, so it is counted and ignored.
 */
final class JobTable {
    /** The job and request that an idempotency key was used for. */
    record Submission(JobId job, String requestDigest) {}

    private static final Pattern JOB_ID_PATTERN = Pattern.compile("[a-z]+-(\\d{4,18})");

    private final Map<JobId, Job> jobs = new LinkedHashMap<>();
    private final Map<String, Submission> submissions = new HashMap<>();
    private final Map<JobId, JobEvent.Regrouped> latestGenerations = new HashMap<>();
    private final Map<JobId, Integer> unfinishedStarts = new HashMap<>();
    private final Map<String, String> ownersOfDeletedJobs = new HashMap<>();
    private final Set<JobId> overtakers = new HashSet<>();
    private final WorkerHours workerHours = new WorkerHours();
    private final DeviceRecord devices = new DeviceRecord();
    private final Map<JobId, Trust> trust = new HashMap<>();
    private final Map<JobId, DeviceKind> chosenKinds = new HashMap<>();
    private final Map<JobId, DeviceKind> ownKinds = new HashMap<>();
    /** The jobs that had succeeded and were resumed, until their first step. */
    private final Set<JobId> repairs = new HashSet<>();

    private long placeCount;
    private long lastEventMs;
    private boolean expectsAlive;
    private long lastOrder;
    private long fence;
    private long fencedEvents;
    private String schedulerAddress = "";

    long fence() {
        return fence;
    }

    /** Address of the node whose scheduler took over last. */
    String schedulerAddress() {
        return schedulerAddress;
    }

    long fencedEvents() {
        return fencedEvents;
    }

    long lastEventMs() {
        return lastEventMs;
    }

    DeviceRecord devices() {
        return devices;
    }

    Trust trust(JobId id) {
        return trust.getOrDefault(id, Trust.UNKNOWN);
    }

    /** See {@link JobEvent.KindChosen}. */
    DeviceKind chosenKind(JobId id, DeviceKind otherwise) {
        return chosenKinds.getOrDefault(id, otherwise);
    }

    /** See {@link JobEvent.KindFound}. Null if no run of the job has reported one. */
    DeviceKind ownKind(JobId id) {
        return ownKinds.get(id);
    }

    /** The own kind of the last job in a folder, or {@link DeviceKind#ANY}. */
    DeviceKind kindOfFolder(String folder) {
        return jobs.values().stream()
                .filter(job -> job.dir().equals(folder) && ownKinds.containsKey(job.id()))
                .map(job -> ownKinds.get(job.id()))
                .reduce(DeviceKind.ANY, (earlier, later) -> later);
    }

    boolean isRepair(JobId id) {
        return repairs.contains(id);
    }

    WorkerHours workerHours() {
        return workerHours;
    }

    /** The owner's name for the folder of every job, including deleted jobs. */
    Map<String, String> ownersByFolder() {
        Map<String, String> owners = new HashMap<>(ownersOfDeletedJobs);
        jobs.values().forEach(job -> owners.put(job.dir(), job.ownerName()));
        return owners;
    }

    /** The job, or null. */
    Job find(JobId id) {
        return jobs.get(id);
    }

    /** The newest generation of a job, or null if the journal has none. */
    JobEvent.Regrouped latestGeneration(JobId id) {
        return latestGenerations.get(id);
    }

    /** See {@link JobEvent.StartsCounted}. */
    int unfinishedStarts(JobId id) {
        return unfinishedStarts.getOrDefault(id, 0);
    }

    /** Returns the submission made with an idempotency key, or null. */
    Submission submission(String clientKey) {
        return clientKey == null ? null : submissions.get(clientKey);
    }

    /** All jobs in order of submission. */
    Collection<Job> all() {
        return Collections.unmodifiableCollection(jobs.values());
    }

    List<Job> inState(JobState state) {
        return jobs.values().stream().filter(job -> job.state() == state).toList();
    }

    List<Job> active() {
        return jobs.values().stream().filter(job -> job.state().active()).toList();
    }

    /** Returns the unfinished job that uses {@code folder}, or null if there is none. */
    Job findUnfinishedByFolder(String folder) {
        return jobs.values().stream()
                .filter(job -> !job.state().ended() && job.dir().equals(folder))
                .findFirst()
                .orElse(null);
    }

    /** Returns the submission number encoded in an ID, even for a deleted job, or 0 if the ID has another format. */
    long order(JobId id) {
        Matcher matcher = JOB_ID_PATTERN.matcher(id.value());
        return matcher.matches() ? Long.parseLong(matcher.group(1)) : 0;
    }

    /** Returns the first ID that no job has had, including deleted jobs, and that is not taken otherwise. */
    JobId nextId(String kind, Predicate<JobId> taken) {
        return LongStream.iterate(lastOrder + 1, order -> order + 1)
                .mapToObj(order -> new JobId(String.format("%s-%04d", kind, order)))
                .filter(taken.negate())
                .findFirst()
                .orElseThrow();
    }

    JobTable apply(JobEvent event) {
        if (event.fence() < fence) {
            fencedEvents++;
            return this;
        }
        fence = event.fence();
        long aliveUntilMs = lastEventMs + JobEvent.Alive.INTERVAL_MS;
        lastEventMs = event.atMs();
        if (event instanceof JobEvent.SchedulerStarted started) {
            if (expectsAlive && aliveUntilMs < started.atMs()) {
                workerHours.skip(aliveUntilMs, started.atMs());
            }
            expectsAlive = started.writesAlive();
            schedulerAddress = started.node() == null ? "" : started.node();
            return this;
        }
        applyDeviceEvent(event);
        if (event instanceof JobEvent.Submitted accepted) {
            lastOrder = Math.max(lastOrder + 1, order(new JobId(accepted.job())));
            Job job = Job.of(accepted, lastOrder);
            jobs.put(job.id(), job);
            if (accepted.clientKey() != null) {
                submissions.put(accepted.clientKey(), new Submission(job.id(), accepted.requestDigest()));
            }
        } else if (event instanceof JobEvent.Deleted deleted) {
            JobId deletedId = new JobId(deleted.job());
            Optional.ofNullable(jobs.remove(deletedId))
                    .ifPresent(job -> ownersOfDeletedJobs.put(job.dir(), job.ownerName()));
            overtakers.remove(deletedId);
            trust.remove(deletedId);
            chosenKinds.remove(deletedId);
            ownKinds.remove(deletedId);
            repairs.remove(deletedId);
            devices.forgetJob(deleted.job());
            latestGenerations.remove(deletedId);
            unfinishedStarts.remove(deletedId);
            submissions.values().removeIf(submission -> submission.job().equals(deletedId));
        } else if (event instanceof JobEvent.Launched launched) {
            replace(launched.job(), job -> job.launched(launched.attempt(), launched.workers(), launched.atMs()));
        } else if (event instanceof JobEvent.StartsCounted counted) {
            unfinishedStarts.put(new JobId(counted.job()), counted.unfinished());
        } else if (event instanceof JobEvent.Running running) {
            replace(running.job(), job -> job.running(running));
        } else if (event instanceof JobEvent.Regrouped latestGeneration) {
            latestGenerations.put(new JobId(latestGeneration.job()), latestGeneration);
            Optional.ofNullable(find(new JobId(latestGeneration.job())))
                    .filter(job -> job.state().active() && latestGeneration.workers() > 0)
                    .ifPresent(job -> countWorkers(job, latestGeneration.workers()));
        } else if (event instanceof JobEvent.StopAsked stopRequest) {
            replace(
                    stopRequest.job(),
                    job -> job.withState(JobState.STOPPING, stoppingReason(job), stopRequest.atMs()));
        } else if (event instanceof JobEvent.Interrupted interrupted) {
            replace(
                    interrupted.job(),
                    job -> job.withState(JobState.STOPPED, ReasonCode.INTERRUPTED.of(), interrupted.atMs()));
        } else if (event instanceof JobEvent.Revised revised) {
            replace(revised.job(), job -> job.revised(revised));
        } else if (event instanceof JobEvent.Resumed resumed) {
            unfinishedStarts.remove(new JobId(resumed.job()));
            replace(resumed.job(), job -> job.resumed(resumed.newChapter(), resumed.atMs()));
        } else if (event instanceof JobEvent.PriorityChanged changed) {
            replace(changed.job(), job -> job.withPriority(changed.priority()));
        } else if (event instanceof JobEvent.Scaled scaled) {
            replace(scaled.job(), job -> job.scaled(scaled.workers()));
        } else if (event instanceof JobEvent.Widened widened) {
            replace(widened.job(), job -> job.withWorkers(widened.workers()));
        } else {
            applySharingEvent(event);
        }
        return this;
    }

    private void applyDeviceEvent(JobEvent event) {
        if (event instanceof JobEvent.DevicesChanged changed) {
            devices.apply(changed.change());
        } else if (event instanceof JobEvent.KindChosen chosen) {
            chosenKinds.put(new JobId(chosen.job()), chosen.kind());
        } else if (event instanceof JobEvent.KindFound found) {
            ownKinds.put(new JobId(found.job()), found.kind());
        } else if (event instanceof JobEvent.Assessed assessed && find(new JobId(assessed.job())) != null) {
            trust.put(new JobId(assessed.job()), assessed.trust());
        } else if (event instanceof JobEvent.Resumed resumed) {
            Optional.ofNullable(find(new JobId(resumed.job())))
                    .filter(job -> job.state() == JobState.SUCCEEDED)
                    .ifPresent(job -> repairs.add(job.id()));
        } else if (event instanceof JobEvent.Running running) {
            repairs.remove(new JobId(running.job()));
        }
    }

    private void applySharingEvent(JobEvent event) {
        if (event instanceof JobEvent.Narrowed narrowed) {
            replace(narrowed.job(), job -> job.withWorkers(narrowed.workers()));
        } else if (event instanceof JobEvent.Limited limited) {
            replace(limited.job(), job -> job.limited(limited.workers()));
        } else if (event instanceof JobEvent.Paused paused) {
            unfinishedStarts.remove(new JobId(paused.job()));
            replace(paused.job(), job -> job.paused(paused));
        } else if (event instanceof JobEvent.Placed placed) {
            replace(placed.job(), job -> job.withPlace(++placeCount));
        } else if (event instanceof JobEvent.Overtook overtook) {
            overtakers.add(new JobId(overtook.job()));
            replace(
                    overtook.job(),
                    job -> job.withOvertaken(overtook.others().stream().map(JobId::new)));
        } else if (event instanceof JobEvent.Exempted exempted) {
            replace(exempted.job(), job -> job.withExempt(exempted.exempt()));
        } else if (event instanceof JobEvent.Measured measured) {
            replace(measured.job(), job -> job.withResults(measured.results()));
        } else {
            applyTerminalEvent(event);
        }
    }

    private static Reason stoppingReason(Job job) {
        return job.isTraining() ? ReasonCode.STOP_SAVES.of() : ReasonCode.STOP_DROPS_UNITS.of();
    }

    private void applyTerminalEvent(JobEvent event) {
        if (event instanceof JobEvent.Stopped stopped) {
            replace(stopped.job(), job -> job.withProgress(stopped.step(), job.generation())
                    .withState(JobState.STOPPED, ReasonCode.STOPPED.of(), stopped.atMs()));
        } else if (event instanceof JobEvent.Failed failed) {
            replace(failed.job(), job -> job.withProgress(failed.step(), job.generation())
                    .withState(JobState.FAILED, failed.cause(), failed.atMs()));
        } else if (event instanceof JobEvent.Succeeded succeeded) {
            replace(succeeded.job(), job -> job.withProgress(succeeded.step(), job.generation())
                    .withState(JobState.SUCCEEDED, succeeded.caveat(), succeeded.atMs()));
        }
    }

    private void replace(String id, java.util.function.UnaryOperator<Job> change) {
        Job before = find(new JobId(id));
        if (before == null) {
            return;
        }
        Job job = change.apply(before);
        jobs.put(job.id(), job);
        // Each generation of a training run reports the workers that it really has.
        boolean followsGrant = !job.isTraining() || job.state() == JobState.STARTING;
        if (job.state().active() != before.state().active() || (followsGrant && job.workers() != before.workers())) {
            countWorkers(job, job.state().active() ? job.workers() : 0);
        }
        if (before.state() == JobState.QUEUED && job.state() != JobState.QUEUED) {
            forgetOvertaking(job.id());
        }
    }

    private void countWorkers(Job job, int workers) {
        workerHours.set(job.id(), job.ownerName(), workers, lastEventMs);
    }

    private void forgetOvertaking(JobId overtaken) {
        overtakers.removeIf(id -> find(id).overtaken().isEmpty());
        for (JobId id : overtakers) {
            jobs.put(
                    id,
                    find(id).withOvertaken(find(id).overtaken().stream().filter(other -> !other.equals(overtaken))));
        }
    }
}
