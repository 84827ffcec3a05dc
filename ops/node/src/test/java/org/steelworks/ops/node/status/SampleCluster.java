package org.steelworks.ops.node.status;

import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Dispute;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** A record of devices with jobs and workers, and the snapshot that a new status board derives from them. */
public final class SampleCluster {
    public static final String WRONG = "node-1/w1";
    public static final String FINDER = "pretrain-0000";

    private final long startMs = System.currentTimeMillis();
    private final DeviceRecord devices = new DeviceRecord();
    private final Map<String, JobView> jobs = new LinkedHashMap<>();
    private final Map<String, WorkerView> workers = new TreeMap<>();

    private Path jobsFolder = Path.of("/runs");

    public SampleCluster in(Path folder) {
        jobsFolder = folder;
        return this;
    }

    public static Trust spoiledBy(String device) {
        return new Trust(
                Trust.State.DOUBTFUL, ReasonCode.TRUST_DEVICE_WRONG.of(20, WRONG, FINDER), 20, false, List.of(device));
    }

    public static Trust inheritedFrom(String device) {
        Reason reason = ReasonCode.TRUST_START_DOUBTFUL.of(
                40, "/runs/parent", spoiledBy(device).reason());
        return new Trust(Trust.State.DOUBTFUL, reason, 0, true, List.of(device));
    }

    /** Records a finding about the device of {@link #WRONG}. */
    public SampleCluster find(String device, boolean exclude) {
        Finding finding =
                new Finding(device, WRONG, FINDER, ReasonCode.AUDIT_FAULTY.of(WRONG, 60, 20), true, startMs, 0, 0);
        devices.onFinding(finding, exclude, List.of()).forEach(devices::apply);
        return this;
    }

    /** Records a dispute, and returns the state that it gives the job. */
    public Trust dispute(String job, String... between) {
        Reason reason = ReasonCode.AUDIT_DISPUTED.of(String.join(", ", between), 20);
        devices.apply(new DeviceEvent.Disputed(new Dispute(job, List.of(between), reason, startMs)));
        return new Trust(Trust.State.DOUBTFUL, reason, 20, false, List.of());
    }

    public void drain(String worker) {
        Exclusion exclusion = new Exclusion(ReasonCode.EXCLUDED_ON_REQUEST.of(), false, startMs + 1, worker, worker);
        devices.apply(new DeviceEvent.Excluded(exclusion));
        worker(worker, WorkerView.State.EXCLUDED);
    }

    public void readmit(String worker) {
        devices.onReadmission(worker, "", startMs + 2).forEach(devices::apply);
    }

    public SampleCluster worker(String id, WorkerView.State state) {
        Exclusion exclusion = devices.report().exclusionOf(id, "").orElse(null);
        workers.put(id, new WorkerView(id, "node-1", 1, "cpu:0", null, state, 0, 0, 0, null, startMs, 0, exclusion));
        return this;
    }

    public JobView job(String id, JobState state, Trust trust) {
        return job(
                id,
                state,
                trust,
                state == JobState.SUCCEEDED && trust.isDoubtful() ? trust.reason() : Reason.NONE,
                null,
                2.5);
    }

    public JobView job(String id, JobState state, Trust trust, Reason cause, String group, double loss) {
        JobView job = new JobView(
                new JobId(id),
                id,
                "pretrain",
                state,
                cause,
                0,
                100,
                100,
                loss,
                null,
                1,
                1,
                jobsFolder.resolve(id).toString(),
                startMs,
                startMs,
                null,
                null,
                0,
                null,
                group,
                false,
                JobView.Results.NONE,
                trust,
                null);
        jobs.put(id, job);
        return job;
    }

    public void delete(String job) {
        jobs.remove(job);
        devices.forgetJob(job);
    }

    public ClusterSnapshot snapshotAfter(Duration elapsed) {
        long nowMs = startMs + elapsed.toMillis();
        BoardHistory history = new BoardHistory(nowMs);
        history.devices(devices.report());
        // A scheduler that restarts has no record at first.
        history.devices(null);
        jobs.values().forEach(job -> history.job(null, job, startMs));
        List<WorkerView> present = List.copyOf(workers.values());
        List<JobView> all = List.copyOf(jobs.values());
        List<Alert> alerts = AlertRule.decide(
                history.facts(List.of(), new NodeRoster("node-1"), List.of(), List.of(), present, all, nowMs), nowMs);
        return new ClusterSnapshot(
                nowMs, 0, List.of(), present, all, List.of(), List.of(), List.of(), history.runs(), alerts, List.of());
    }

    public ClusterSnapshot snapshot() {
        return snapshotAfter(Duration.ZERO);
    }
}
