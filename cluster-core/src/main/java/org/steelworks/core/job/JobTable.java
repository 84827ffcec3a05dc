package org.steelworks.core.job;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Trust;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.halving.Contests;
import org.steelworks.core.home.FolderCheck;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.schedule.WorkerHours;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.Recovery;

/**
 * All jobs, rebuilt from the journal. An event with a fencing number below the highest one seen comes from a superseded
 * scheduler, so it is counted and ignored.
 */
public final class JobTable {
    /** The job and request that an idempotency key was used for. */
    public record Submission(JobId job, String requestDigest) {}

    private static final Pattern JOB_ID_PATTERN = Pattern.compile("[a-z]+-(\\d{4,18})");

    private final Map<JobId, Job> jobs = new LinkedHashMap<>();
    private final Map<String, Submission> submissions = new HashMap<>();
    private final Map<JobId, JobEvent.Regrouped> latestGenerations = new HashMap<>();
    private final Map<JobId, Integer> unfinishedStarts = new HashMap<>();
    private final Map<JobId, String> clientKeys = new HashMap<>();
    private final Map<JobId, JobRecord.Deletion> deletions = new HashMap<>();
    private final Map<JobId, JobRecord.Result> results = new HashMap<>();
    /** The version of each job's record, including deleted jobs. */
    private final Map<String, Long> versions = new HashMap<>();
    /** The keys of the facts that have changed since {@link #takeChanged}. */
    private final Set<String> changed = new LinkedHashSet<>();

    private final Set<JobId> overtakers = new HashSet<>();
    private final WorkerHours workerHours = new WorkerHours();
    private final DeviceRecord devices = new DeviceRecord();
    private final Contests contests = new Contests();
    private final Map<JobId, Trust> trust = new HashMap<>();
    private final Map<JobId, DeviceKind> chosenKinds = new HashMap<>();
    private final Map<JobId, DeviceKind> ownKinds = new HashMap<>();
    private final Map<JobId, RunningTime> times = new HashMap<>();
    /** The jobs that had succeeded and were resumed, until their first step. */
    private final Set<JobId> repairs = new HashSet<>();

    private JournalMark mark = JournalMark.EMPTY;
    private long devicesVersion;
    private long restoredMs;
    private Recovery recovery;
    private List<Acknowledgement> acknowledgements = List.of();
    private String schedulerName = "";
    private boolean expectsAlive;
    private long fence;
    private long fencedEvents;
    private String schedulerAddress = "";

    public long fence() {
        return fence;
    }

    /** Address of the node whose scheduler took over last. */
    public String schedulerAddress() {
        return schedulerAddress;
    }

    public long fencedEvents() {
        return fencedEvents;
    }

    public long lastEventMs() {
        return mark.term().lastEventMs();
    }

    public String schedulerName() {
        return schedulerName;
    }

    public JournalMark mark() {
        return mark;
    }

    public long devicesVersion() {
        return devicesVersion;
    }

    /** When a backup was last restored, or 0. */
    public long restoredMs() {
        return restoredMs;
    }

    /** The last time that the journal had gone back, or null. */
    public Recovery recovery() {
        return recovery;
    }

    public List<Acknowledgement> acknowledgements() {
        return acknowledgements;
    }

    /** The version of each job's record by its id, including deleted jobs. */
    public Map<String, Long> versions() {
        return Collections.unmodifiableMap(versions);
    }

    public Set<String> deletedJobs() {
        return deletions.keySet().stream().map(JobId::value).collect(Collectors.toSet());
    }

    /** Returns the keys of the facts that have changed since the last call. */
    public List<String> takeChanged() {
        List<String> keys = List.copyOf(changed);
        changed.clear();
        return keys;
    }

    public DeviceRecord devices() {
        return devices;
    }

    public Contests contests() {
        return contests;
    }

    public Trust trust(JobId id) {
        return trust.getOrDefault(id, Trust.UNKNOWN);
    }

    /** See {@link JobEvent.KindChosen}. */
    public DeviceKind chosenKind(JobId id, DeviceKind otherwise) {
        return chosenKinds.getOrDefault(id, otherwise);
    }

    /** See {@link JobEvent.KindFound}. Null if no run of the job has reported one. */
    public DeviceKind ownKind(JobId id) {
        return ownKinds.get(id);
    }

    /** The own kind of the last job in a folder, or {@link DeviceKind#ANY}. */
    public DeviceKind kindOfFolder(String folder) {
        return jobs.values().stream()
                .filter(job -> job.dir().equals(folder) && ownKinds.containsKey(job.id()))
                .map(job -> ownKinds.get(job.id()))
                .reduce(DeviceKind.ANY, (earlier, later) -> later);
    }

    public boolean isRepair(JobId id) {
        return repairs.contains(id);
    }

    /** Null if the job has no time limit. */
    public RunningTime time(JobId id) {
        return times.get(id);
    }

    /** Empty unless the job is a pipeline. */
    public List<Job> activeStages(Job pipeline) {
        return active().stream().filter(pipeline::hasStage).toList();
    }

    public WorkerHours workerHours() {
        return workerHours;
    }

    /** The owner's name for the folder of every job, including deleted jobs. */
    public Map<String, String> ownersByFolder() {
        Map<String, String> owners = new HashMap<>();
        deletions.values().stream()
                .sorted(Comparator.comparingLong(JobRecord.Deletion::submittedMs))
                .forEach(deletion -> owners.put(deletion.dir(), deletion.owner()));
        jobs.values().forEach(job -> owners.put(job.dir(), job.ownerName()));
        return owners;
    }

    /** The job, or null. */
    public Job find(JobId id) {
        return jobs.get(id);
    }

    /** The newest generation of a job, or null if the journal has none. */
    public JobEvent.Regrouped latestGeneration(JobId id) {
        return latestGenerations.get(id);
    }

    /** See {@link JobEvent.StartsCounted}. */
    public int unfinishedStarts(JobId id) {
        return unfinishedStarts.getOrDefault(id, 0);
    }

    /** Returns the submission made with an idempotency key, or null. */
    public Submission submission(String clientKey) {
        return clientKey == null ? null : submissions.get(clientKey);
    }

    /** All jobs in order of submission. */
    public Collection<Job> all() {
        return Collections.unmodifiableCollection(jobs.values());
    }

    public List<Job> inState(JobState state) {
        return jobs.values().stream().filter(job -> job.state() == state).toList();
    }

    public List<Job> active() {
        return jobs.values().stream().filter(job -> job.state().active()).toList();
    }

    /** Returns the unfinished job that uses {@code folder}, or null if there is none. */
    public Job findUnfinishedByFolder(String folder) {
        return jobs.values().stream()
                .filter(job -> !job.state().ended() && job.dir().equals(folder))
                .findFirst()
                .orElse(null);
    }

    /** Returns the submission number encoded in an ID, even for a deleted job, or 0 if the ID has another format. */
    public long order(JobId id) {
        Matcher matcher = JOB_ID_PATTERN.matcher(id.value());
        return matcher.matches() ? Long.parseLong(matcher.group(1)) : 0;
    }

    /** Whether a name has the format of the IDs that {@link #nextId} gives. */
    public static boolean isGeneratedId(String name) {
        return JOB_ID_PATTERN.matcher(name).matches()
                && Stream.of(RunKind.values()).anyMatch(kind -> name.startsWith(kind.key() + "-"));
    }

    /** Returns the first ID that no job has had, including deleted jobs, and that is not taken otherwise. */
    public JobId nextId(String kind, Predicate<JobId> taken) {
        return LongStream.iterate(mark.lastOrder() + 1, order -> order + 1)
                .mapToObj(order -> new JobId(String.format("%s-%04d", kind, order)))
                .filter(taken.negate())
                .findFirst()
                .orElseThrow();
    }

    public JobTable apply(JobEvent event) {
        if (event.fence() < fence) {
            fencedEvents++;
            return this;
        }
        fence = event.fence();
        changed.add(Fact.MARK);
        if (event instanceof JobEvent.SchedulerStarted started) {
            applyStart(started);
            return this;
        }
        mark = mark.advance(event.atMs());
        if (event instanceof JobEvent.Recovered recovered) {
            applyRecovery(recovered);
            return this;
        }
        if (event instanceof JobEvent.Acknowledged change) {
            acknowledgements = Acknowledgement.change(acknowledgements, change.added(), change.ended());
            return this;
        }
        if (event instanceof JobEvent.Submitted || (!event.job().isEmpty() && find(new JobId(event.job())) != null)) {
            touch(event.job(), mark.clock() + (event instanceof JobEvent.Deleted ? JobRecord.DELETED : 0));
            applyResult(event);
        }
        applyDeviceEvent(event);
        applyTimeEvent(event);
        if (event instanceof JobEvent.Submitted accepted) {
            mark = mark.withLastOrder(Math.max(mark.lastOrder() + 1, order(new JobId(accepted.job()))));
            add(Job.of(accepted, mark.lastOrder()), accepted.clientKey(), accepted.requestDigest());
        } else if (event instanceof JobEvent.Deleted deleted) {
            Optional.ofNullable(find(new JobId(deleted.job())))
                    .ifPresent(job -> delete(
                            job.id(),
                            new JobRecord.Deletion(
                                    job.submittedMs(),
                                    job.dir(),
                                    job.ownerName(),
                                    deleted.files(),
                                    schedulerName,
                                    deleted.kept(),
                                    // A withdrawn submission is repeated, so its sweep must wait for it.
                                    job.state().ended() ? contests.remains(job.id(), mark.lastOrder()) : null)));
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
        } else if (event instanceof JobEvent.Moved moved) {
            applyMove(moved);
        } else if (event instanceof JobEvent.Resumed resumed) {
            unfinishedStarts.remove(new JobId(resumed.job()));
            replace(resumed.job(), job -> job.resumed(resumed.newChapter(), resumed.atMs()));
        } else if (event instanceof JobEvent.PriorityChanged priority) {
            replace(priority.job(), job -> job.withPriority(priority.priority()));
        } else if (event instanceof JobEvent.Scaled scaled) {
            replace(scaled.job(), job -> job.scaled(scaled.workers()));
        } else if (event instanceof JobEvent.Widened widened) {
            replace(widened.job(), job -> job.withWorkers(widened.workers()));
        } else {
            applySharingEvent(event);
        }
        applyHalvingEvent(event);
        return this;
    }

    /** Only the end of its node stops a point without taking it out of its sweep. */
    private void applyHalvingEvent(JobEvent event) {
        Job job = event.job().isEmpty() ? null : find(new JobId(event.job()));
        if (job == null) {
            return;
        }
        if (event instanceof JobEvent.Submitted submitted && submitted.halving() != null) {
            contests.put(job.id(), job.group(), job.order(), Contender.of(submitted.halving()));
        } else if (event instanceof JobEvent.Scored scored) {
            contests.change(job.id(), contender -> contender.scored(scored.cost()));
        } else if (event instanceof JobEvent.Judged judged) {
            contests.change(job.id(), contender -> contender.judged(judged.kept()));
            replace(event.job(), before -> before.judged(judged));
        } else if (job.state() == JobState.FAILED) {
            contests.change(job.id(), Contender::failed);
        } else if ((job.state().ended() || job.state() == JobState.STOPPING)
                && !job.reason().is(ReasonCode.INTERRUPTED)) {
            contests.change(job.id(), Contender::left);
        }
    }

    private void applyMove(JobEvent.Moved moved) {
        replace(moved.job(), job -> job.moved(moved));
        if (deletions.computeIfPresent(new JobId(moved.job()), (id, deletion) -> deletion.in(moved.dir())) != null) {
            touch(moved.job(), mark.clock() + JobRecord.DELETED);
        }
    }

    private void applyStart(JobEvent.SchedulerStarted started) {
        if (expectsAlive) {
            skipDowntime(lastEventMs(), started.atMs());
        }
        mark = mark.begin(started.fence(), started.atMs()).advance(started.atMs());
        expectsAlive = started.writesAlive();
        schedulerAddress = started.node() == null ? "" : started.node();
        schedulerName = started.name() == null ? schedulerAddress : started.name();
    }

    private void skipDowntime(long lastEventMs, long startedMs) {
        if (lastEventMs + JobEvent.Alive.INTERVAL_MS < startedMs) {
            workerHours.skip(lastEventMs + JobEvent.Alive.INTERVAL_MS, startedMs);
        }
    }

    private void touch(String job, long version) {
        versions.put(job, version);
        changed.add(job);
    }

    private void add(Job job, String clientKey, String requestDigest) {
        jobs.put(job.id(), job);
        if (clientKey != null) {
            submissions.put(clientKey, new Submission(job.id(), requestDigest));
            clientKeys.put(job.id(), clientKey);
        }
    }

    private void delete(JobId id, JobRecord.Deletion deletion) {
        forgetDetails(id);
        jobs.remove(id);
        devices.forgetJob(id.value());
        deletions.put(id, deletion);
        if (deletion.halving() != null) {
            contests.putDeleted(id, deletion.halving());
        }
    }

    private void forgetDetails(JobId id) {
        Stream.of(trust, chosenKinds, ownKinds, latestGenerations, unfinishedStarts, results, times)
                .forEach(details -> details.remove(id));
        contests.forget(id);
        overtakers.remove(id);
        repairs.remove(id);
        submissions.computeIfPresent(
                clientKeys.remove(id), (key, submission) -> submission.job().equals(id) ? null : submission);
    }

    /** A job that is stopped in the queue has saved nothing. */
    private void applyResult(JobEvent event) {
        Job job = find(new JobId(event.job()));
        if (event instanceof JobEvent.Launched) {
            results.remove(job.id());
        } else if (job != null && job.isTraining() && job.state().active() && savedStep(event) > 0) {
            results.put(job.id(), new JobRecord.Result(savedStep(event), schedulerName));
        }
    }

    private static long savedStep(JobEvent event) {
        if (event instanceof JobEvent.Succeeded succeeded) {
            return succeeded.step();
        } else if (event instanceof JobEvent.Stopped stopped) {
            return stopped.step();
        }
        return event instanceof JobEvent.Paused paused && !FolderCheck.isObstacle(paused.cause()) ? paused.step() : 0;
    }

    // ---- records

    /** Returns null if no job has had this id. */
    public JobRecord record(String job) {
        if (!versions.containsKey(job)) {
            return null;
        }
        JobId id = new JobId(job);
        Submission submission = submission(clientKeys.get(id));
        JobRecord.Live live = find(id) == null
                ? null
                : new JobRecord.Live(
                        find(id),
                        clientKeys.get(id),
                        submission == null ? null : submission.requestDigest(),
                        latestGenerations.get(id),
                        unfinishedStarts.get(id),
                        trust.get(id),
                        chosenKinds.get(id),
                        ownKinds.get(id),
                        repairs.contains(id),
                        times.get(id),
                        results.get(id),
                        contests.find(id));
        return new JobRecord(job, versions.get(job), live, deletions.get(id), workerHours.account(id));
    }

    /** The records of all jobs in order of submission, and then those of deleted jobs. */
    public List<JobRecord> records() {
        return Stream.concat(jobs.keySet().stream(), deletions.keySet().stream())
                .map(id -> record(id.value()))
                .toList();
    }

    private void applyRecovery(JobEvent.Recovered event) {
        restore(event.jobs());
        if (event.mark() != null) {
            if (event.mark().term().lastEventMs() > mark.earlierEventMs()) {
                skipDowntime(event.mark().term().lastEventMs(), mark.term().startedMs());
            }
            mark = mark.adopt(event.mark());
        }
        restoredMs = Math.max(restoredMs, event.restoredMs());
        recovery = event.report() == null ? recovery : event.report();
    }

    private void restore(List<JobRecord> records) {
        records.forEach(this::restore);
        if (!records.isEmpty()) {
            List<Job> ordered = jobs.values().stream()
                    .sorted(Comparator.comparingLong(Job::order))
                    .toList();
            jobs.clear();
            ordered.forEach(job -> jobs.put(job.id(), job));
        }
    }

    private void restore(JobRecord record) {
        JobId id = new JobId(record.id());
        touch(record.id(), record.version());
        mark = mark.after(record.version() % JobRecord.DELETED).withLastOrder(Math.max(mark.lastOrder(), order(id)));
        workerHours.restore(id, record.usage());
        JobRecord.Live live = record.live();
        if (live == null) {
            delete(id, record.deletion());
            return;
        }
        forgetDetails(id);
        add(live.job(), live.clientKey(), live.requestDigest());
        latestGenerations.compute(id, (key, none) -> live.generation());
        unfinishedStarts.compute(id, (key, none) -> live.unfinishedStarts());
        trust.compute(id, (key, none) -> live.trust());
        chosenKinds.compute(id, (key, none) -> live.chosenKind());
        ownKinds.compute(id, (key, none) -> live.ownKind());
        results.compute(id, (key, none) -> live.result());
        times.compute(id, (key, none) -> live.time());
        if (live.contender() != null) {
            contests.put(id, live.job().group(), live.job().order(), live.contender());
        }
        if (live.repair()) {
            repairs.add(id);
        }
        if (!live.job().overtaken().isEmpty()) {
            overtakers.add(id);
        }
    }

    /** @param last the next event, with which the snapshot is stored, and {@code event} its sequence number */
    public TableSnapshot snapshot(JobEvent.Alive last, long event) {
        return new TableSnapshot(
                fence,
                schedulerAddress,
                schedulerName,
                expectsAlive,
                mark,
                restoredMs,
                recovery,
                records(),
                devicesVersion,
                devices.stored(),
                last,
                event,
                acknowledgements);
    }

    public static JobTable of(TableSnapshot snapshot) {
        JobTable table = new JobTable();
        table.devices.restore(snapshot.devices());
        table.restore(snapshot.jobs());
        table.fence = snapshot.fence();
        table.schedulerAddress = snapshot.schedulerAddress();
        table.schedulerName = snapshot.schedulerName();
        table.expectsAlive = snapshot.expectsAlive();
        table.mark = snapshot.mark();
        table.restoredMs = snapshot.restoredMs();
        table.recovery = snapshot.recovery();
        table.acknowledgements = snapshot.acknowledgements();
        table.devicesVersion = snapshot.devicesVersion();
        return table.apply(snapshot.last());
    }

    // ---- events

    private void applyDeviceEvent(JobEvent event) {
        if (event instanceof JobEvent.DevicesChanged devicesChanged) {
            devices.apply(devicesChanged.change());
            devicesVersion = mark.clock();
            changed.add(Fact.DEVICES);
        } else if (event instanceof JobEvent.KindChosen chosen) {
            chosenKinds.put(new JobId(chosen.job()), chosen.kind());
        } else if (event instanceof JobEvent.KindFound found) {
            ownKinds.put(new JobId(found.job()), found.kind());
        } else if (event instanceof JobEvent.Assessed assessed && find(new JobId(assessed.job())) != null) {
            JobId id = new JobId(assessed.job());
            // Only a new doubt counts, so that a point that cannot be repaired does not start for ever.
            if (Contender.voidsScore(assessed.trust()) && !Contender.voidsScore(trust(id))) {
                contests.change(id, Contender::unscored);
            }
            trust.put(id, assessed.trust());
        } else if (event instanceof JobEvent.Resumed resumed) {
            Optional.ofNullable(find(new JobId(resumed.job())))
                    .filter(job -> job.state() == JobState.SUCCEEDED)
                    .filter(job -> !job.lacksReport() || trust(job.id()).hasStepsToRepeat())
                    .ifPresent(job -> repairs.add(job.id()));
        } else if (event instanceof JobEvent.Running running) {
            repairs.remove(new JobId(running.job()));
        }
    }

    private void applyTimeEvent(JobEvent event) {
        if (event instanceof JobEvent.TimeLimited limited && find(new JobId(event.job())) != null) {
            JobId id = new JobId(event.job());
            times.putIfAbsent(id, new RunningTime(limited.seconds(), 0, event.atMs(), false));
            countTime(find(id));
            times.put(id, times.get(id).withLimit(limited.seconds()));
        } else if (event instanceof JobEvent.TimeCounted) {
            Optional.ofNullable(find(new JobId(event.job()))).ifPresent(this::countTime);
        } else if (event instanceof JobEvent.TimeRanOut out) {
            replace(
                    out.job(),
                    job -> job.withState(JobState.STOPPING, out.cause().withDetail(stoppingReason(job)), out.atMs()));
        }
    }

    /** A pipeline's time runs only while that of a stage would. */
    private void countTime(Job job) {
        if (times.containsKey(job.id())) {
            boolean runs = job.state().active()
                    && (RunKind.ofJob(job.kind()) != RunKind.PIPELINE
                            || !activeStages(job).isEmpty());
            times.put(job.id(), times.get(job.id()).counted(lastEventMs(), runs));
            touch(job.id().value(), mark.clock());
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
            mark = mark.withNextPlace();
            replace(placed.job(), job -> job.withPlace(mark.placeCount()));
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
                    .withState(
                            JobState.STOPPED,
                            RunCommand.causeOf(job.stopCommand(), ReasonCode.STOPPED.of()),
                            stopped.atMs()));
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
        if (job.state().active() != before.state().active()) {
            countTime(job);
            times.keySet().stream()
                    .map(this::find)
                    .filter(other -> other.state().active() && other.hasStage(job))
                    .toList()
                    .forEach(this::countTime);
        }
        if (before.state() == JobState.QUEUED && job.state() != JobState.QUEUED) {
            forgetOvertaking(job.id());
        }
    }

    private void countWorkers(Job job, int workers) {
        workerHours.set(job.id(), job.ownerName(), workers, lastEventMs());
    }

    private void forgetOvertaking(JobId overtaken) {
        overtakers.removeIf(id -> find(id).overtaken().isEmpty());
        for (JobId id : overtakers) {
            if (find(id).overtaken().contains(overtaken)) {
                touch(id.value(), mark.clock());
            }
            jobs.put(
                    id,
                    find(id).withOvertaken(find(id).overtaken().stream().filter(other -> !other.equals(overtaken))));
        }
    }
}
