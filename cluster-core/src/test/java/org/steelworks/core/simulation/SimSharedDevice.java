package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobView;
import org.steelworks.core.run.RunEvent;
import org.steelworks.core.run.machine.RunNotice;

/**
 * A device that turns wrong for every job, and an operator who repairs it some time after a verdict. Its fault may also end
 * by itself and return, so that the device passes an audit after it has spoiled a job.
 */
public final class SimSharedDevice {
    private static final long READMISSION_RETRY_NS = 10_000 * MS;

    /** Whether the settings allow an automatic exclusion. */
    public boolean excludesFaulty = true;
    /** Whether an operator repairs and readmits the device. */
    boolean isAttended = true;

    private final SimWorld world;
    /** Null unless the schedule has a wrong device. */
    private SimCard card;

    private boolean wrong;
    private boolean wasWrong;
    private boolean repaired;
    /** When the fault last ended by itself, or -1. */
    private long recoveredNs = -1;
    /** For the time of each clean audit of the device in milliseconds, the end of its last fault before that. */
    private final NavigableMap<Long, Long> recoveredNsByAuditMs = new TreeMap<>();

    /** The first finding in the journal, or null. */
    private Finding finding;
    /** The worker that the record of devices names, or null while the record has nothing to lift. */
    private WorkerId namedWorker;

    private long excludedNs = -1;

    SimSharedDevice(SimWorld world) {
        this.world = world;
    }

    void turnWrongAt(long atNs) {
        card = world.slots.get(world.random.nextInt(world.slots.size())).card();
        world.schedule(atNs - world.now(), this::relapse);
        excludesFaulty = world.random.nextInt(5) > 0;
    }

    /** Ends the fault without a repair. */
    void recover() {
        world.note(() -> "the fault of " + card.name() + " goes away");
        wrong = false;
        recoveredNs = world.now();
    }

    void relapse() {
        if (!repaired) {
            world.note(() -> card.name() + " turns wrong");
            wrong = true;
            wasWrong = true;
        }
    }

    /** Makes a slot's device wrong from now on. */
    void turnWrong(SimSlot slot) {
        card = slot.card();
        relapse();
        world.jobs.stream().filter(job -> isMemberOf(job.plan)).forEach(job -> onMember(job, job.plan));
    }

    public boolean exists() {
        return card != null;
    }

    /** Empty if the device has left the cluster. */
    public Optional<SimSlot> slot() {
        return world.slots.stream().filter(slot -> slot.card().equals(card)).findFirst();
    }

    boolean wasIn(int slot) {
        return exists() && world.slots.get(slot).hasUsed(card);
    }

    boolean isWrong(int slot) {
        return wrong && world.slots.get(slot).card().equals(card);
    }

    /** Whether the slot has the device now, and the device has been wrong. */
    public boolean justifiesExclusionOf(SimSlot slot) {
        return wasWrong && slot.card().equals(card);
    }

    /** Whether the worker's process has the device, and the device has been wrong. */
    public boolean justifiesBlameOf(SimWorker worker) {
        return wasWrong && worker.slot.cardOf(worker.member).equals(card);
    }

    /** Whether the device has taken part in the job, and has computed a wrong result for any job. */
    public boolean justifiesDoubtIn(SimJob job) {
        return job.devices.wasTouched() && world.jobs.stream().anyMatch(any -> any.devices.hasAnyErred());
    }

    /** Whether the device was repaired, or has left the cluster. */
    public boolean isHarmless() {
        return repaired || (exists() && slot().isEmpty());
    }

    Finding finding() {
        return finding;
    }

    /** Whether the journal has had the device's exclusion for so long. */
    public boolean isExcludedFor(long ns) {
        return excludedNs >= 0 && world.now() - excludedNs >= ns;
    }

    /** Whether the finding names this device and a worker that had it, after the device has turned wrong. */
    public boolean explains(Finding verdict) {
        return verdict.device().equals(card.name())
                && wasIn(WorkerId.parse(verdict.worker()).slot())
                && wasWrong;
    }

    public boolean isMemberOf(GenerationPlan plan) {
        return exists()
                && plan != null
                && plan.generation().members().stream()
                        .anyMatch(member -> card.equals(
                                world.slots.get(member.worker().slot()).cardOf(member)));
    }

    void onRunEvent(SimJob job, RunEvent event) {
        if (event instanceof RunEvent.GenerationFormed formed) {
            job.devices.journalledGeneration = formed.plan().generation().number();
            if (isMemberOf(formed.plan())) {
                onMember(job, formed.plan());
            }
        }
    }

    private static void onMember(SimJob job, GenerationPlan plan) {
        job.devices.firstSharedStep =
                Math.min(job.devices.firstSharedStep, plan.base().step() + 1);
    }

    void onNotice(SimJob job, RunNotice notice) {
        if (notice.type() == RunNotice.Type.AUDITED && recoveredNs >= 0 && isMemberOf(job.plan)) {
            recoveredNsByAuditMs.put(world.now() / MS, recoveredNs);
            job.devices.escapedOwnAudit |= job.devices.firstErrorNs <= recoveredNs;
            world.countIf(
                    world.jobs.stream().anyMatch(each -> each.devices.isSpoiled()),
                    Situation.AUDIT_PASSED_AFTER_A_FAULT);
        }
    }

    /**
     * Whether an error of the job may cause no doubt. Audits miss a fault that ends before them. A finding doubts
     * only the work after the device's last clean audit before it, and no step that a clean audit of its own run covers.
     */
    private boolean hasEscaped(SimJob job) {
        Map.Entry<Long, Long> lastAudit = recoveredNsByAuditMs.floorEntry(finding.foundMs());
        return job.devices.escapedOwnAudit || (lastAudit != null && job.devices.firstErrorNs <= lastAudit.getValue());
    }

    void onJobEvent(JobEvent event) {
        if (exists() && event instanceof JobEvent.DevicesChanged changed) {
            onChange(changed.change());
        }
    }

    private void onChange(DeviceEvent change) {
        if (change instanceof DeviceEvent.Found verdict) {
            world.note(() -> "the record has " + verdict.finding());
            finding = finding == null ? verdict.finding() : finding;
            if (namedWorker == null && isAttended) {
                world.schedule((5_000 + world.random.nextInt(40_000)) * MS, this::repair);
            }
            namedWorker = WorkerId.parse(verdict.finding().worker());
        } else if (change instanceof DeviceEvent.Excluded excluded) {
            WorkerId worker = WorkerId.parse(excluded.exclusion().worker());
            world.countIf(!worker.equals(namedWorker), Situation.EXCLUSION_FOLLOWS_A_CARD);
            namedWorker = worker;
            excludedNs = excludedNs < 0 ? world.now() : excludedNs;
        } else if (change instanceof DeviceEvent.Readmitted) {
            namedWorker = null;
            excludedNs = -1;
        }
    }

    /** The operator uses the worker's name from the alert. The card may move before the request arrives. */
    void repair() {
        if (namedWorker != null) {
            repaired = true;
            wrong = false;
            world.user.readmit(world.slots.get(namedWorker.slot()));
            world.schedule(READMISSION_RETRY_NS, this::repair);
        }
    }

    /**
     * Whether the record may mistake this device for another in the job. The run's journal has only the names of workers, so
     * it cannot tell which card computed a step that the folder never recorded.
     */
    public boolean isUntraceableIn(SimJob job) {
        return job.devices.recoveredFromJournal && hasMoved();
    }

    private boolean hasMoved() {
        return exists() && world.slots.stream().anyMatch(slot -> slot.hasUsed(card) && !slot.hasUsedOnly(card));
    }

    public boolean isMarkedUntouched(SimJob job, JobView view) {
        return exists() && view.isDoubtful() && !job.devices.wasTouched() && !isUntraceableIn(job);
    }

    /** Whether a verdict has yet to mark a spoiled job or its folder. A fork has no folder until its first launch. */
    public boolean awaitsMark(SimJob job, JobView view) {
        return finding != null
                && job.files != null
                && job.devices.isSpoiled()
                && !isUntraceableIn(job)
                && !trustsOf(job, view).allMatch(trust -> trust.isDoubtful() || (trust.isRevoked() && hasEscaped(job)));
    }

    /** Whether a spoiled job or its folder is still {@code audited} after a verdict. */
    public boolean keepsLabel(SimJob job, JobView view) {
        return finding != null
                && job.files != null
                && trustsOf(job, view).anyMatch(trust -> trust.state() == Trust.State.AUDITED)
                && job.devices.isSpoiled();
    }

    private static Stream<Trust> trustsOf(SimJob job, JobView view) {
        return Stream.of(view.trust(), job.audits.trustAt(Long.MAX_VALUE));
    }

    /**
     * Whether a verdict has yet to lift the inherited dispute of a job in which the device took no part. A finding explains no
     * dispute before the device's last clean audit. A dispute names workers, so it may also outlast a move of the card.
     */
    public boolean awaitsClearance(SimJob job, JobView view) {
        return finding != null
                && job.files != null
                && isMarkedUntouched(job, view)
                && !job.devices.inheritsDisputeOfOthers
                && recoveredNsByAuditMs.floorKey(finding.foundMs()) == null
                && !hasMoved();
    }

    boolean awaitsVerdict(SimJob job, JobView view) {
        return awaitsMark(job, view) || keepsLabel(job, view) || awaitsClearance(job, view);
    }
}
