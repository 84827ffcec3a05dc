package org.steelworks.core.job.journal;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.DeviceRecoveryRule;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.witness.JobFolders;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.Recovery.Kind;

/**
 * Decides what a journal that has gone back takes from the copies of its facts. An instance collects the evidence for one
 * write. Evidence that the journal already has adds no event.
 */
@NullUnmarked
final class JournalRecoveryRule {
    /** The numbers that are left out if jobs may have existed of which no copy remains. */
    private static final long SKIPPED_IDS = 1000;

    private final JobTable table;
    private final long nowMs;
    private final List<JobRecord> jobs = new ArrayList<>();
    private final List<DeviceEvent> devices = new ArrayList<>();
    private final Recovery before;
    private Recovery report;
    private JournalMark mark;
    private long usedFence;
    private long restoredMs;

    JournalRecoveryRule(JobTable table, long nowMs) {
        this.table = table;
        this.nowMs = nowMs;
        this.before =
                table.recovery() == null ? Recovery.at(nowMs) : table.recovery().continuedAt(nowMs);
        this.report = before;
    }

    /** @param hasGap whether the journal's record may lack a change although its version is current */
    void addJob(JobRecord copy, boolean hasGap) {
        JobRecord own = table.record(copy.id());
        if (own != null && (copy.version() < own.version() || (copy.version() == own.version() && !hasGap))) {
            return;
        }
        if (own != null && own.submittedMs() != copy.submittedMs()) {
            // No copy was at hand when the id was given out again. The journal keeps its own job.
            report = report.with(Kind.LOST_JOBS, copy.live() == null ? List.of() : List.of(describe(copy)));
        } else if (own == null || !Objects.equals(own.live(), copy.live())) {
            jobs.add(copy);
            if (copy.live() != null || own != null) {
                report = report.with(copy.live() == null ? Kind.DELETIONS : Kind.JOBS, List.of(copy.id()));
            }
        } else if (copy.version() > own.version()) {
            // The job has changed and changed back. Without this version, a copy of the state in between would win.
            jobs.add(copy);
        }
    }

    private static String describe(JobRecord record) {
        return record.id() + " in " + record.dir();
    }

    /** Notes a job whose newer copy cannot be read. */
    void addDamaged(String job) {
        report = report.with(Kind.LOST_JOBS, List.of(job));
        raiseLastOrder(table.order(new JobId(job)));
    }

    void addDevices(DeviceRecord.Stored copy) {
        List<DeviceEvent> missing =
                new DeviceRecoveryRule(table.devices().stored(), copy).events(this::existsAfterwards);
        devices.addAll(missing);
        report = report.with(Kind.DEVICES, DeviceRecoveryRule.devices(missing));
    }

    private boolean existsAfterwards(String job) {
        return jobs.stream()
                .filter(record -> record.id().equals(job))
                .map(record -> record.live() != null)
                .reduce(table.find(new JobId(job)) != null, (earlier, later) -> later);
    }

    void addMark(JournalMark copy) {
        if (!table.mark().includes(copy)) {
            mark = mark == null ? copy : copy.adopt(mark);
            usedFence = Math.max(usedFence, copy.highestFence());
            report = report.knownUntil(copy.term().lastEventMs());
        }
    }

    /**
     * A backup may be older than every job that was submitted since. Their ids stay unused as long as fewer than one a
     * second were given out on average. That also holds if one backup is restored twice.
     *
     * @param sharedDatabase whether the database is outside the restored folder
     * @param hasOtherWitness whether the journal was compared with a control node that was not restored
     */
    void addRestore(long atMs, long backupMs, boolean sharedDatabase, boolean hasOtherWitness) {
        if (atMs > table.restoredMs()) {
            restoredMs = atMs;
            boolean outlivedBackup = report.knownUntilMs() == 0
                    ? hasOtherWitness || (sharedDatabase && table.mark().earlierEventMs() > backupMs)
                    : hasOtherWitness && report.knownUntilMs() > backupMs;
            report = report.with(outlivedBackup ? Kind.RESTORED_NODE : Kind.BACKUP, List.of(Recovery.time(backupMs)));
            raiseLastOrder(lastOrder() + SKIPPED_IDS + Math.max(0, atMs - backupMs) / 1000);
        }
    }

    /**
     * Notes the folders that this cluster made for jobs which the journal lacks. A cluster that loses its database and all
     * witnesses gets a new id, so a journal without a past also counts the folders of other clusters.
     */
    void addFolders(JobFolders folders) {
        boolean hasPast = table.mark().earlierEventMs() > 0;
        long lastMade = Math.max(folders.lastOwn(), hasPast ? 0 : folders.lastForeign());
        List<JobId> unknown = folders.names().stream()
                .filter(JobTable::isGeneratedId)
                .map(JobId::new)
                .filter(id -> table.order(id) > lastOrder() && table.order(id) <= lastMade)
                .toList();
        report = report.with(
                Kind.UNKNOWN_FOLDERS, unknown.stream().map(JobId::value).toList());
        if (!unknown.isEmpty()) {
            raiseLastOrder(lastMade + SKIPPED_IDS);
        }
    }

    /**
     * Notes the fencing number in the lock of a job's folder.
     *
     * @param ranBefore false if the folder may come from another cluster, which is no sign that this journal went back
     */
    void addFolderFence(JobId job, long fence, boolean ranBefore) {
        if (fence > table.fence()) {
            usedFence = Math.max(usedFence, fence);
            report = report.with(Kind.LATER_FOLDERS, ranBefore ? List.of(job.value()) : List.of());
        }
    }

    void addRevocations(List<String> names) {
        report = report.with(Kind.REVOCATIONS, names);
    }

    private long lastOrder() {
        return Math.max(table.mark().lastOrder(), mark == null ? 0 : mark.lastOrder());
    }

    private void raiseLastOrder(long order) {
        if (order > lastOrder()) {
            mark = (mark == null ? JournalMark.EMPTY : mark).withLastOrder(order);
        }
    }

    /** Returns the events of one write. They begin a new term if the present fencing number was used before. */
    List<JobEvent> events() {
        boolean raises = usedFence >= table.fence();
        long fence = raises ? usedFence + 1 : table.fence();
        List<JobEvent> events = new ArrayList<>();
        // A repeated restore of one backup adds no name, but is news.
        boolean hasNews = restoredMs > 0 || !report.equals(before);
        if (!jobs.isEmpty() || mark != null || hasNews) {
            events.add(new JobEvent.Recovered(
                    table.fence(), nowMs, List.copyOf(jobs), mark, restoredMs, hasNews ? report : null));
        }
        devices.forEach(change -> events.add(new JobEvent.DevicesChanged(table.fence(), nowMs, change)));
        return raises
                ? Stream.concat(
                                events.stream(),
                                Stream.of(new JobEvent.SchedulerStarted(
                                        fence, nowMs, table.schedulerAddress(), true, table.schedulerName())))
                        .toList()
                : events;
    }
}
