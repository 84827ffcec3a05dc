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
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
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
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.schedule.WorkerHours;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.Recovery;

/**
 * The state that the job journal describes: all jobs, the record of devices, and which scheduler wrote last. It changes
 * only through {@link #apply}, where {@link EventEffects} calls the operation that the event means. So a replay, or a
 * snapshot and the later events, gives the same table. It is not thread-safe: the journal's actor builds it, and then
 * hands it to the scheduler's actor. Only an event may change the parts that it returns, such as {@link #devices()}.
 *
 * <p>An event with a fencing number below the highest one seen comes from a superseded scheduler, so it is counted and
 * ignored. Every other event advances the journal's clock. That clock is the version of each {@link JobRecord} that the
 * event changes, by which witnesses tell the newer of two copies. A journal with a gap may name a job that the table
 * lacks, and such an event creates no job. It may still leave {@link Details}, which no snapshot keeps. A deleted job's
 * version also has {@link JobRecord#DELETED} added, so that it exceeds that of every live copy.
 *
 * <p>A new field of {@link Details} must also be in {@link JobRecord.Live}, {@link #record} and
 * {@link #restore(JobRecord)}. Otherwise snapshots and witnesses lose it.
 */
public final class JobTable {
    /** The job and request that an idempotency key was used for. */
    public record Submission(JobId job, String requestDigest) {}

    /** What the journal knows of a job besides its {@link Job}. A field is null until an event sets it. */
    static final class Details {
        String clientKey;
        JobEvent.Regrouped generation;
        Integer unfinishedStarts;
        Trust trust;
        DeviceKind chosenKind;
        DeviceKind ownKind;
        JobRecord.Result result;
        /** Whether the job had succeeded and was resumed, until its first step. */
        boolean repair;
    }

    private static final Pattern JOB_ID_PATTERN = Pattern.compile("[a-z]+-(\\d{4,18})");

    // The parts of each job's record
    private final Map<JobId, Job> jobs = new LinkedHashMap<>();
    private final Map<JobId, Details> details = new HashMap<>();
    /** Only jobs with a time limit. */
    private final Map<JobId, RunningTime> times = new HashMap<>();

    private final Map<JobId, JobRecord.Deletion> deletions = new HashMap<>();
    private final Map<String, Long> versions = new HashMap<>();
    private final WorkerHours workerHours = new WorkerHours();
    private final Contests contests = new Contests(this::isStopped);

    // Indexes of the records
    private final Map<String, Submission> submissions = new HashMap<>();
    /** Includes every job that has started ahead of a job that is still queued. */
    private final Set<JobId> overtakers = new HashSet<>();
    /** The keys of the facts that have changed since {@link #takeChanged}. */
    private final Set<String> changed = new LinkedHashSet<>();

    // The cluster
    private final DeviceRecord devices = new DeviceRecord();
    private long devicesVersion;
    private List<Acknowledgement> acknowledgements = List.of();

    // The journal and its writer
    private JournalMark mark = JournalMark.EMPTY;
    private long restoredMs;
    private Recovery recovery;
    private long fence;
    private long fencedEvents;
    private String schedulerName = "";
    private String schedulerAddress = "";
    /** Whether the last scheduler writes {@link JobEvent.Alive}, so that a longer silence means downtime. */
    private boolean expectsAlive;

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

    /**
     * Returns the keys of the {@link Fact}s that have changed since the last call: job ids, {@link Fact#MARK} and
     * {@link Fact#DEVICES}. {@code JournalRecovery} takes them to keep the witnesses current.
     */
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
        return Objects.requireNonNullElse(detailsOf(id).trust, Trust.UNKNOWN);
    }

    /** See {@link JobEvent.KindChosen}. */
    public DeviceKind chosenKind(JobId id, DeviceKind otherwise) {
        DeviceKind chosen = detailsOf(id).chosenKind;
        return chosen == null ? otherwise : chosen;
    }

    /** See {@link JobEvent.KindFound}. Null if no run of the job has reported one. */
    public DeviceKind ownKind(JobId id) {
        return detailsOf(id).ownKind;
    }

    /** The own kind of the last job in a folder, or {@link DeviceKind#ANY}. */
    public DeviceKind kindOfFolder(String folder) {
        return jobs.values().stream()
                .filter(job -> job.dir().equals(folder) && ownKind(job.id()) != null)
                .map(job -> ownKind(job.id()))
                .reduce(DeviceKind.ANY, (earlier, later) -> later);
    }

    public boolean isRepair(JobId id) {
        return detailsOf(id).repair;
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
        return detailsOf(id).generation;
    }

    /** See {@link JobEvent.StartsCounted}. */
    public int unfinishedStarts(JobId id) {
        return Objects.requireNonNullElse(detailsOf(id).unfinishedStarts, 0);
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

    // ---- records and snapshots

    /** Returns null if no job has had this id. */
    public JobRecord record(String job) {
        if (!versions.containsKey(job)) {
            return null;
        }
        JobId id = new JobId(job);
        Details known = detailsOf(id);
        Submission submission = submission(known.clientKey);
        JobRecord.Live live = find(id) == null
                ? null
                : new JobRecord.Live(
                        find(id),
                        known.clientKey,
                        submission == null ? null : submission.requestDigest(),
                        known.generation,
                        known.unfinishedStarts,
                        known.trust,
                        known.chosenKind,
                        known.ownKind,
                        known.repair,
                        times.get(id),
                        known.result,
                        contests.find(id));
        return new JobRecord(job, versions.get(job), live, deletions.get(id), workerHours.account(id));
    }

    /** The records of all jobs in order of submission, and then those of deleted jobs. */
    public List<JobRecord> records() {
        return Stream.concat(jobs.keySet().stream(), deletions.keySet().stream())
                .map(id -> record(id.value()))
                .toList();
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
        Details known = detailsToChange(id);
        known.generation = live.generation();
        known.unfinishedStarts = live.unfinishedStarts();
        known.trust = live.trust();
        known.chosenKind = live.chosenKind();
        known.ownKind = live.ownKind();
        known.result = live.result();
        known.repair = live.repair();
        times.compute(id, (key, none) -> live.time());
        if (live.contender() != null) {
            contests.put(id, live.job().group(), live.job().order(), live.contender());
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

    public JobTable apply(JobEvent event) {
        if (event.fence() < fence) {
            fencedEvents++;
            return this;
        }
        fence = event.fence();
        changed.add(Fact.MARK);
        EventEffects effects = new EventEffects(this, mark);
        mark = mark.advance(event.atMs());
        if (jobOf(event) != null) {
            touch(event.job(), mark.clock());
        }
        event.accept(effects);
        return this;
    }

    void beginTerm(JobEvent.SchedulerStarted event, JournalMark markBefore) {
        if (expectsAlive) {
            skipDowntime(markBefore.term().lastEventMs(), event.atMs());
        }
        mark = markBefore.begin(event.fence(), event.atMs()).advance(event.atMs());
        expectsAlive = event.writesAlive();
        schedulerAddress = event.node() == null ? "" : event.node();
        schedulerName = event.name() == null ? schedulerAddress : event.name();
    }

    void recover(JobEvent.Recovered event) {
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

    void acknowledge(JobEvent.Acknowledged event) {
        acknowledgements = Acknowledgement.change(acknowledgements, event.added(), event.ended());
    }

    void changeDevices(JobEvent.DevicesChanged event) {
        devices.apply(event.change());
        devicesVersion = mark.clock();
        changed.add(Fact.DEVICES);
    }

    void submit(JobEvent.Submitted event) {
        touch(event.job(), mark.clock());
        mark = mark.withLastOrder(Math.max(mark.lastOrder() + 1, order(new JobId(event.job()))));
        Job job = Job.of(event, mark.lastOrder());
        add(job, event.clientKey(), event.requestDigest());
        if (event.halving() != null) {
            contests.put(job.id(), job.group(), job.order(), Contender.of(event.halving()));
        }
    }

    void remove(JobEvent.Deleted event) {
        Job job = jobOf(event);
        if (job == null) {
            return;
        }
        touch(event.job(), mark.clock() + JobRecord.DELETED);
        // A withdrawn submission is repeated, so its sweep must wait for it.
        Contests.Entry halving = job.state().ended() ? contests.remains(job.id(), mark.lastOrder()) : null;
        delete(
                job.id(),
                new JobRecord.Deletion(
                        job.submittedMs(),
                        job.dir(),
                        job.ownerName(),
                        event.files(),
                        schedulerName,
                        event.kept(),
                        halving));
    }

    void move(JobEvent.Moved event) {
        changeJob(event, job -> job.moved(event));
        if (deletions.computeIfPresent(new JobId(event.job()), (id, deletion) -> deletion.in(event.dir())) != null) {
            touch(event.job(), mark.clock() + JobRecord.DELETED);
        }
    }

    void place(JobEvent.Placed event) {
        mark = mark.withNextPlace();
        changeJob(event, job -> job.withPlace(mark.placeCount()));
    }

    void overtake(JobEvent.Overtook event) {
        if (jobOf(event) != null) {
            overtakers.add(new JobId(event.job()));
        }
        changeJob(event, job -> job.aheadOf(event.others().stream().map(JobId::new)));
    }

    void limitTime(JobEvent.TimeLimited event) {
        Job job = jobOf(event);
        if (job != null) {
            times.putIfAbsent(job.id(), new RunningTime(event.seconds(), 0, event.atMs(), false));
            countTime(job);
            times.put(job.id(), times.get(job.id()).withLimit(event.seconds()));
        }
        leaveSweepIfEnded(event);
    }

    /** Null if the event names no job, or one that the table lacks. */
    Job jobOf(JobEvent event) {
        return event.job().isEmpty() ? null : find(new JobId(event.job()));
    }

    void changeJob(JobEvent event, UnaryOperator<Job> change) {
        replace(event, change);
        leaveSweepIfEnded(event);
    }

    void changeDetails(JobEvent event, Consumer<Details> change) {
        change.accept(detailsToChange(new JobId(event.job())));
        leaveSweepIfEnded(event);
    }

    /** Applies a verdict. A point that has not reached that round has missed it, and leaves the sweep. */
    void judge(JobId id, boolean isKept) {
        for (JobId late : contests.behind(id)) {
            contests.change(late, Contender::left);
            touch(late.value(), mark.clock());
        }
        contests.change(id, contender -> contender.judged(isKept));
    }

    private boolean isStopped(JobId id) {
        Job job = find(id);
        return job != null && job.state() == JobState.STOPPED;
    }

    /**
     * A stopped point stays in its sweep, because the winner would otherwise depend on time. Only a sweep that lacks
     * points lets it go, since that may never be decided.
     */
    void leaveSweepIfEnded(JobEvent event) {
        Job job = jobOf(event);
        if (job == null) {
            return;
        }
        boolean isAskedStop = (event instanceof JobEvent.StopAsked || event instanceof JobEvent.Stopped)
                && !job.reason().is(ReasonCode.INTERRUPTED);
        if (job.state() == JobState.FAILED) {
            contests.change(job.id(), Contender::failed);
        } else if (job.state() == JobState.SUCCEEDED || (isAskedStop && contests.isIncomplete(job.id()))) {
            contests.change(job.id(), Contender::left);
        }
    }

    /** Notes the checkpoint with which a run ends. A job that is stopped in the queue has saved nothing. */
    void noteCheckpoint(JobEvent end, long step) {
        Job job = jobOf(end);
        if (job != null && job.isTraining() && job.state().active() && step > 0) {
            detailsToChange(job.id()).result = new JobRecord.Result(step, schedulerName);
        }
    }

    private void skipDowntime(long lastEventMs, long startedMs) {
        if (lastEventMs + JobEvent.Alive.INTERVAL_MS < startedMs) {
            workerHours.skip(lastEventMs + JobEvent.Alive.INTERVAL_MS, startedMs);
        }
    }

    /** Changes an event's job, and what follows from its state: worker hours, running time and overtaking. */
    void replace(JobEvent event, UnaryOperator<Job> change) {
        Job before = jobOf(event);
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

    void countWorkers(Job job, int workers) {
        workerHours.set(job.id(), job.ownerName(), workers, lastEventMs());
    }

    private void forgetOvertaking(JobId overtaken) {
        overtakers.removeIf(id -> find(id).overtaken().isEmpty());
        for (JobId id : overtakers) {
            if (find(id).overtaken().contains(overtaken)) {
                touch(id.value(), mark.clock());
            }
            jobs.put(id, find(id).aheadOf(find(id).overtaken().stream().filter(other -> !other.equals(overtaken))));
        }
    }

    /** A pipeline's time runs only while that of a stage would. */
    void countTime(Job job) {
        if (times.containsKey(job.id())) {
            boolean runs = job.state().active()
                    && (!job.hasStages() || !activeStages(job).isEmpty());
            times.put(job.id(), times.get(job.id()).counted(lastEventMs(), runs));
            touch(job.id().value(), mark.clock());
        }
    }

    // ---- the parts of a record

    private void touch(String job, long version) {
        versions.put(job, version);
        changed.add(job);
    }

    private void add(Job job, String clientKey, String requestDigest) {
        jobs.put(job.id(), job);
        if (clientKey != null) {
            submissions.put(clientKey, new Submission(job.id(), requestDigest));
            detailsToChange(job.id()).clientKey = clientKey;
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
        submissions.computeIfPresent(
                detailsOf(id).clientKey, (key, submission) -> submission.job().equals(id) ? null : submission);
        details.remove(id);
        times.remove(id);
        contests.forget(id);
        overtakers.remove(id);
    }

    private Details detailsOf(JobId id) {
        Details known = details.get(id);
        return known == null ? new Details() : known;
    }

    Details detailsToChange(JobId id) {
        return details.computeIfAbsent(id, key -> new Details());
    }
}
