package org.steelworks.core.simulation;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.AuditSettings;
import org.steelworks.core.step.AuditTask;

/** The devices of a schedule that compute wrong finite results. */
public final class SimDeviceFaults {
    enum Fault {
        NONE,
        GRADIENTS,
        /** As if Muon's iteration were wrong. */
        UPDATES,
        /** Every device gets another result each time. */
        NOT_REPEATABLE
    }

    AuditSettings settings;
    public AuditRecord record = AuditRecord.EMPTY;
    Fault fault = Fault.NONE;
    int slot = -1;
    long fromStep;

    /** The step of the audit that blamed the device, or 0. */
    long blamedAtStep;

    /** Whether the run failed, because a replay differed and there had never been three workers. */
    boolean replayFailed;

    /** The worker whose device computes NaN whenever it has peers, or -1. Alone, it would look like bad data. */
    public int nanSlot = -1;

    /** The first step in which the {@link SimSharedDevice} may have taken part, whether or not it was wrong then. */
    long firstSharedStep = Long.MAX_VALUE;
    /** When the {@link SimSharedDevice} first computed a wrong result for the job or its start. */
    long firstErrorNs = Long.MAX_VALUE;
    /** Whether the fault ended after that, and the device then passed an audit of the same run. */
    public boolean escapedOwnAudit;

    /** Whether a coordinator of the job or its start has had to take a generation's members from the journal. */
    boolean recoveredFromJournal;

    long journalledGeneration;

    /**
     * Whether the job's start had a dispute that no longer named the wrong device. A verdict keeps the dispute of a party that
     * has passed an audit since, because that party may have had a fault of its own.
     */
    boolean inheritsDisputeOfOthers;

    /** Whether a wrong gradient or update has been computed for the job, or is part of its start. Audits do not count. */
    boolean reachedWeights;

    /** The slots that have computed a wrong result for the job, in a step or in an audit. */
    private final Set<Integer> erringSlots = new HashSet<>();

    private final SimWorld world;
    private final SimJob job;
    private boolean repaired;

    SimDeviceFaults(SimWorld world, SimJob job, long seed) {
        this.world = world;
        this.job = job;
        this.settings = new AuditSettings(Math.floorMod(SimValues.mix(seed), 6) - 1, seed % 3 != 0, true);
    }

    void inject(Fault kind) {
        fault = kind;
        slot = kind == Fault.NOT_REPEATABLE ? -1 : world.random.nextInt(world.slots.size());
        fromStep = 1 + world.random.nextLong(job.reference.steps);
    }

    public boolean isFaulty(int device) {
        return device == slot || device == nanSlot || world.sharedDevice.wasIn(device);
    }

    /** Whether the slot has computed a wrong result for this job, or computes NaN. */
    public boolean hasErred(int device) {
        return erringSlots.contains(device) || device == nanSlot;
    }

    public boolean hasAnyErred() {
        return !erringSlots.isEmpty() || nanSlot >= 0;
    }

    void repair(int device) {
        repaired |= isFaulty(device);
    }

    boolean computesNan(int device) {
        return device == nanSlot && !repaired;
    }

    /** Like {@link #error}, for a result that goes into the weights. */
    long errorInStep(Fault kind, int device, long step) {
        long error = error(kind, device, step);
        reachedWeights |= error != 0;
        job.corrupted |= error != 0;
        return error;
    }

    /** Returns the bits that a device changes in a result of this kind. */
    private long error(Fault kind, int device, long step) {
        long error = drawError(kind, device, step);
        if (error != 0) {
            erringSlots.add(device);
        }
        return error;
    }

    private long drawError(Fault kind, int device, long step) {
        if (fault == Fault.NOT_REPEATABLE && kind == Fault.GRADIENTS) {
            return world.random.nextLong() & 0x007f_007f_007f_007fL;
        }
        if (kind == Fault.GRADIENTS && world.sharedDevice.isWrong(device)) {
            firstErrorNs = Math.min(firstErrorNs, world.now());
            return 0x40;
        }
        return fault == kind && !repaired && device == slot && step >= fromStep ? 0x40 : 0;
    }

    AuditDigests audit(SimValues values, int device, AuditTask task, LeafRange own, long[] weights) {
        List<Digest128> ranges = Stream.concat(Stream.of(own), task.ranges().stream())
                .map(range -> SimValues.digest(values.gradient(task.step(), range.to(), range.from(), weights)
                        ^ error(Fault.GRADIENTS, device, task.step())))
                .toList();
        return new AuditDigests(
                SimValues.weightsDigest(weights),
                ranges,
                Collections.nCopies(
                        settings.coversOwnStep() ? 0 : task.probes(),
                        SimValues.digest(error(Fault.UPDATES, device, task.step()))));
    }

    void onFolderOpened() {
        recoveredFromJournal |= journalledGeneration > job.audits.supersededGeneration()
                && job.audits.devices().lacks(journalledGeneration);
    }

    /** Takes over what the wrong device did to the run from whose checkpoint this one starts. */
    void onForked(SimDeviceFaults parent, long step) {
        recoveredFromJournal = parent.recoveredFromJournal;
        if (parent.firstSharedStep <= step) {
            firstSharedStep = parent.firstSharedStep;
            firstErrorNs = parent.firstErrorNs;
            escapedOwnAudit = parent.escapedOwnAudit;
        }
        List<AuditRecord.Span> disputed = parent.job.audits.disputed();
        inheritsDisputeOfOthers = parent.inheritsDisputeOfOthers
                || (parent.blamedAtStep > 0
                        && !disputed.isEmpty()
                        && disputed.stream()
                                .noneMatch(span ->
                                        isFaulty(WorkerId.parse(span.worker()).slot())));
        reachedWeights = isSpoiled();
        job.corrupted = reachedWeights;
    }

    void onRecord(AuditRecord next) {
        if (record.faulty().isEmpty() && !next.faulty().isEmpty()) {
            blamedAtStep = job.plan == null ? 1 : job.plan.base().step() + 1;
            world.observe(each -> each.onVerdict(job));
        }
        record = next;
    }

    /** Whether some device of the job is or will be wrong. */
    public boolean hasWrongDevice() {
        return fault != Fault.NONE || wasTouched();
    }

    /** Whether the {@link SimSharedDevice} has been a member of the job or of its start. */
    public boolean wasTouched() {
        return firstSharedStep < Long.MAX_VALUE;
    }

    public boolean hasMiscalculated() {
        return firstErrorNs < Long.MAX_VALUE;
    }

    /** Whether the {@link SimSharedDevice} has made the ledger or a checkpoint differ from the undisturbed run. */
    public boolean isSpoiled() {
        return hasMiscalculated()
                && !(job.ledger.stream().allMatch(job.reference::hasGradient)
                        && job.checkpoints.entrySet().stream()
                                .allMatch(saved -> job.reference.hasState(saved.getKey(), saved.getValue())));
    }

    /** Whether the run admits that the faulty device's steps may be wrong, or never had a second worker to ask. */
    public boolean admitsDoubt() {
        return fault != Fault.NONE
                && (replayFailed
                        || (record.lastCleanStep() == 0 && !record.hadQuorum())
                        || Stream.concat(record.disputed().stream(), record.unverified().stream())
                                .anyMatch(span -> slot < 0
                                        || (WorkerId.parse(span.worker()).slot() == slot && span.to() >= fromStep)));
    }
}
