package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorker;
import org.steelworks.core.step.StepMachine;

/** A recorded step is lost only if one of its buckets has no reachable holder. That includes stops, pauses and drains. */
final class NoStepIsLost implements Invariant {
    /** A worker that has been responsive for this long must be known to its coordinator. */
    private static final long RESPONSIVE_NS = 12_000 * MS;

    private final Set<SimJob> training = new HashSet<>();
    /** The runs that have given up their workers' state with a reason, since their last generation began. */
    private final Set<SimJob> stateGivenUp = new HashSet<>();
    /** The time at which a shutdown of the control node met each running generation. */
    private final Map<SimJob, Long> shutdownNs = new HashMap<>();

    @Override
    public void onLaunched(SimJob job) {
        training.remove(job);
        shutdownNs.remove(job);
    }

    @Override
    public void onShutdown(SimJob job) {
        shutdownNs.remove(job);
        if (training.contains(job) && job.files.isOpen() && !job.files.isAbandoned()) {
            shutdownNs.put(job, job.world.now());
        }
    }

    @Override
    public void onNotice(SimJob job, RunNotice notice) {
        switch (notice.type()) {
            case GENERATION -> stateGivenUp.remove(job);
            case READY -> training.add(job);
            case STOPPING, WAITING -> training.remove(job);
            case FAILED, CHAPTER -> stateGivenUp.add(job);
            case ENDED -> {
                requireSaved(
                        job,
                        notice.cause().is(ReasonCode.SUSPENDED) ? shutdownNs.getOrDefault(job, 0L) : job.world.now());
                stateGivenUp.add(job);
            }
            default -> {}
        }
    }

    @Override
    public void onUpdate(SimJob job, RunUpdate update) {
        if (update instanceof RunUpdate.Stopped stopped) {
            require(
                    stopped.step() == 0 || job.checkpoints.containsKey(stopped.step()),
                    () -> job.id + " stops at step " + stopped.step() + " without a checkpoint");
            if (!stateGivenUp.contains(job) && !job.world.control.isShuttingDown()) {
                requireSaved(job, job.world.now());
            }
        }
    }

    /** The run must have saved every recorded step whose holders have been responsive since well before that time. */
    private void requireSaved(SimJob job, long atNs) {
        if (atNs >= RESPONSIVE_NS && !isExcused(job)) {
            long newest =
                    Math.min(job.ledger.size(), newestRecoverableStep(job, job.world.now() - atNs + RESPONSIVE_NS));
            require(
                    newest <= job.newestCheckpoint(),
                    () -> job.id + " ends with step " + job.newestCheckpoint() + " although its workers hold step "
                            + newest);
        }
    }

    @Override
    public void onFallback(SimJob job) {
        long newest = newestRecoverableStep(job, RESPONSIVE_NS);
        require(
                Math.min(newest, job.ledger.size()) <= job.newestCheckpoint() || isExcused(job),
                () -> job.id + " returns to a checkpoint although its workers hold step " + newest);
    }

    /** The run must not release the last copy of an unsaved step, unless a faulty device has it. */
    @Override
    public void onReleased(SimWorker released, String reason) {
        SimJob job = released.job;
        long newest = newestRecoverableStep(job, RESPONSIVE_NS);
        if (stateGivenUp.contains(job)
                || isExcused(job)
                || job.corrupted
                || job.devices.isFaulty(released.id.slot())
                || released.machine().decided() != newest
                || Math.min(newest, job.ledger.size()) <= job.newestCheckpoint()) {
            return;
        }
        BitSet onlyCopies = released.machine().heldBuckets();
        job.workers.values().stream()
                .filter(other -> !other.equals(released) && other.machine().decided() >= newest - 1)
                .filter(other -> other.isAlive() || job.world.now() - other.closedNs() < RESPONSIVE_NS)
                .forEach(other -> onlyCopies.andNot(other.machine().heldBuckets()));
        require(onlyCopies.isEmpty(), () -> job.id + " releases the last copy of step " + newest + ": " + reason);
    }

    /** Whether files or generations were lost, or the workers' state is suspect. */
    private static boolean isExcused(SimJob job) {
        return job.runJournalWentBack
                || job.mayHaveLostReplies
                || job.ledger.size() < job.maxStepAtFileLoss
                || job.devices.record.rollback() != null;
    }

    /** A node that has only just returned to the cluster may be claimed before its worker's registration arrives. */
    private static boolean isKnownThroughClaim(SimJob job, SimWorker worker, long durationNs) {
        return worker.slot.isClaimedBy(job.files) && worker.slot.isInClusterFor(durationNs);
    }

    /** Returns the newest decided step among workers that have been responsive for so long, or -1 if they lack a bucket. */
    private static long newestRecoverableStep(SimJob job, long durationNs) {
        List<StepMachine> responsive = job.workers.values().stream()
                .filter(worker ->
                        worker.isAlive() && worker.slot.isResponsiveFor(durationNs) && !worker.hasHungDevice())
                .filter(worker -> (isKnownThroughClaim(job, worker, durationNs)
                                && worker.machine().decided() >= job.ledger.size())
                        || (job.plan != null && job.plan.generation().indexOf(worker.member) >= 0))
                .map(SimWorker::machine)
                .filter(member -> member.generation() > job.devices.record.supersededGeneration())
                .filter(member -> member.decided() <= job.dataChangePoint.step()
                        || member.generation() >= job.dataChangePoint.generation())
                .toList();
        long newest = responsive.stream().mapToLong(StepMachine::decided).max().orElse(-1);
        BitSet covered = new BitSet();
        responsive.stream()
                .filter(member -> member.decided() == newest)
                .forEach(member -> covered.or(member.heldBuckets()));
        return covered.cardinality() < job.reference.buckets ? -1 : newest;
    }
}
