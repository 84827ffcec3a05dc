package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.step.StepMachine;

/** The invariants of one job. */
final class SimJobChecks {
    /** A worker that has been responsive for this long must be known to its coordinator. */
    private static final long RESPONSIVE_NS = 12_000 * MS;
    /** How long a run waits for its own fingerprint before it begins a chapter on other machines. */
    private static final long CHAPTER_WAIT_NS = 60_000 * MS;

    /** The workers that were reported as slow, each with the step at which that first happened. */
    final Map<String, Long> reportedSlow = new TreeMap<>();

    final Set<Integer> expelledSlots = new HashSet<>();
    /** The time of the first expulsion, or -1. */
    long firstExpelledNs = -1;

    private final SimWorld world;
    private final SimJob job;
    /** The time at which a shutdown of the control node met a running generation, or -1. */
    private long shutdownNs = -1;

    private boolean training;
    private boolean completed;
    /** Whether the run has given up its workers' state with a reason, since its last generation began. */
    private boolean stateGivenUp;

    SimJobChecks(SimWorld world, SimJob job) {
        this.world = world;
        this.job = job;
    }

    /** Like {@link SimWorld#check}, but tolerates a mismatch while a device may have corrupted the state. */
    void unlessCorrupted(boolean condition, Supplier<String> message) {
        if (!condition && !job.corrupted) {
            world.check(false, job.id + ": " + message.get());
        }
    }

    boolean hasCompleted() {
        return completed;
    }

    // ---- results

    void onStep(StableStep step) {
        world.check(
                step.durationNs() == StableStep.UNKNOWN || (step.durationNs() >= 0 && step.durationNs() <= world.now()),
                "a step has an impossible duration");
        Decision decision = step.decision();
        Decision expected = job.reference.decision(decision.step());
        unlessCorrupted(
                decision.equals(SimJob.lacksValidation(decision) ? expected.withValidationLoss(Double.NaN) : expected),
                () -> "step " + decision.step() + " was recorded as " + decision + " instead of " + expected);
    }

    void onLateValidation(long step, double loss, boolean queued) {
        unlessCorrupted(
                Double.valueOf(loss).equals(job.reference.decision(step).validationLoss()),
                () -> "step " + step + " has another validation");
        world.check(
                step >= job.ledger.size() || !SimJob.lacksValidation(job.ledger.get((int) step - 1)),
                "the validation of step " + step + " is added after later steps");
        world.check(queued || step <= job.ledger.size(), "step " + step + " is validated before it is recorded");
        world.count(Situation.LATE_VALIDATION);
    }

    void onCheckpoint(long step, SimState state) {
        boolean right = isUndisturbed(step, state);
        unlessCorrupted(right, () -> "checkpoint " + step + " is of another history");
        world.check(
                !right || isUndisturbed(job.ledger.get((int) step - 1)),
                "checkpoint " + step + " contradicts the ledger");
    }

    private boolean isUndisturbed(long step, SimState state) {
        return IntStream.range(0, job.reference.buckets)
                .allMatch(bucket -> state.equals(job.reference.state(step), bucket));
    }

    private boolean isUndisturbed(Decision recorded) {
        return recorded.gradientDigest()
                .equals(job.reference.decision(recorded.step()).gradientDigest());
    }

    /** A job that succeeds has the ledger and the weights of the undisturbed run. */
    void onSucceeded() {
        long steps = job.reference.steps;
        world.check(job.ledger.size() == steps, "the ledger has " + job.ledger.size() + " of " + steps + " steps");
        world.check(job.checkpoints.containsKey(steps), "the last step has no checkpoint");
        if (job.devices.admitsDoubt() || job.devices.miscalculated) {
            return;
        }
        for (Decision recorded : job.ledger) {
            world.check(isUndisturbed(recorded), "step " + recorded.step() + " of " + job.id + " stays wrong");
            boolean maySkipValidation = job.maxStepAtFileLoss > 0 || job.chapterEnds.contains(recorded.step());
            world.check(
                    !SimJob.lacksValidation(recorded) || maySkipValidation,
                    "step " + recorded.step() + " was never validated");
        }
        world.check(isUndisturbed(steps, job.checkpoints.get(steps)), "the last checkpoint differs");
    }

    /** Whether the ledger or a checkpoint differs from the undisturbed run. */
    boolean isSpoiled() {
        return job.devices.miscalculated
                && !(job.ledger.stream().allMatch(this::isUndisturbed)
                        && job.checkpoints.entrySet().stream()
                                .allMatch(saved -> isUndisturbed(saved.getKey(), saved.getValue())));
    }

    void onRollback(long trustedStep) {
        completed = false;
        world.check(
                job.corrupted || job.devices.nanSlot >= 0, "the state is doubted although nothing is wrong with it");
        world.check(
                job.devices.hasWrongDevice()
                        || job.devices.nanSlot >= 0
                        || job.ledger.size() - trustedStep <= 2L * job.reference.spec.weightsDigestEvery() + 1,
                "the doubt comes late");
    }

    void onEvent(RunNotice notice) {
        world.links.onEvent(notice);
        switch (notice.type()) {
            case GENERATION -> stateGivenUp = false;
            case READY -> training = true;
            case STOPPING, WAITING -> training = false;
            case FAILED, CHAPTER -> stateGivenUp = true;
            case ENDED -> completed |= notice.cause().is(ReasonCode.COMPLETED);
            case OVERDUE -> world.count(Situation.OVERDUE_STEP);
            case SLOW -> reportedSlow.putIfAbsent(notice.worker(), notice.step());
            case EXPELLED -> {
                expelledSlots.add(WorkerId.parse(notice.worker()).slot());
                firstExpelledNs = firstExpelledNs < 0 ? world.now() : firstExpelledNs;
                if (notice.cause().is(ReasonCode.REFUSED) && world.hardwareVersion > 0) {
                    // The wait begins again if the refused workers go away and return.
                    world.disturbFor(CHAPTER_WAIT_NS);
                }
            }
            case FAULTY ->
                world.check(
                        job.devices.isFaulty(WorkerId.parse(notice.worker()).slot()),
                        "the healthy " + notice.worker() + " is blamed");
            default -> {}
        }
        if (notice.type() == RunNotice.Type.ENDED) {
            checkSaved(notice.cause().is(ReasonCode.SUSPENDED) ? shutdownNs : world.now() - RESPONSIVE_NS);
            stateGivenUp = true;
            world.count(
                    notice.cause().is(ReasonCode.PAUSED)
                            ? Situation.PAUSE
                            : notice.cause().is(ReasonCode.SUSPENDED)
                                    ? Situation.SHUTDOWN
                                    : notice.cause().is(ReasonCode.STOP_REQUESTED) ? Situation.STOP : null);
        }
    }

    // ---- a step is lost only if every copy of it was

    void onLaunched() {
        training = false;
        shutdownNs = -1;
    }

    void onShutdown() {
        shutdownNs = training && job.files.isOpen() && !job.files.isAbandoned() ? world.now() - RESPONSIVE_NS : -1;
    }

    void onUpdate(RunUpdate update) {
        world.kinds.onUpdate(job, update);
        if (update instanceof RunUpdate.Stopped stopped) {
            world.check(
                    stopped.step() <= job.ledger.size(),
                    "stopped at step " + stopped.step() + " before that is recorded");
            world.check(
                    stopped.step() == 0 || job.checkpoints.containsKey(stopped.step()),
                    "stopped at step " + stopped.step() + " without a checkpoint");
            if (!stateGivenUp && !world.control.isShuttingDown()) {
                checkSaved(world.now() - RESPONSIVE_NS);
            }
        }
    }

    /** Checks that the run has saved every recorded step that its workers have held since a time. */
    private void checkSaved(long sinceNs) {
        if (sinceNs >= 0 && !isExcused()) {
            long newest = Math.min(job.ledger.size(), newestRecoverableStep(world.now() - sinceNs));
            world.check(
                    newest <= job.newestCheckpoint(),
                    job.id + " ends with step " + job.newestCheckpoint() + " although its workers hold step " + newest);
        }
    }

    void onFallback() {
        long newest = newestRecoverableStep(RESPONSIVE_NS);
        world.check(
                Math.min(newest, job.ledger.size()) <= job.newestCheckpoint() || isExcused(),
                job.id + " returns to a checkpoint although its workers hold step " + newest);
    }

    /** Checks that the run does not release the last copy of an unsaved step, unless a faulty device has it. */
    void onReleased(SimWorker released, String reason) {
        long newest = newestRecoverableStep(RESPONSIVE_NS);
        if (stateGivenUp
                || isExcused()
                || job.corrupted
                || job.devices.isFaulty(released.id.slot())
                || released.machine().decided() != newest
                || Math.min(newest, job.ledger.size()) <= job.newestCheckpoint()) {
            return;
        }
        BitSet onlyCopies = released.machine().heldBuckets();
        job.workers.values().stream()
                .filter(other -> !other.equals(released) && other.machine().decided() >= newest - 1)
                .filter(other -> other.isAlive() || world.now() - other.closedNs() < RESPONSIVE_NS)
                .forEach(other -> onlyCopies.andNot(other.machine().heldBuckets()));
        world.check(onlyCopies.isEmpty(), job.id + " releases the last copy of step " + newest + ": " + reason);
    }

    /** Whether files were lost, or the workers' state is suspect. */
    private boolean isExcused() {
        return job.ledger.size() < job.maxStepAtFileLoss || job.devices.record.rollback() != null;
    }

    /** Returns the newest decided step among workers that have been responsive for so long, or -1 if they lack a bucket. */
    private long newestRecoverableStep(long durationNs) {
        List<StepMachine> responsive = job.workers.values().stream()
                .filter(worker ->
                        worker.isAlive() && worker.slot.isResponsiveFor(durationNs) && !worker.hasHungDevice())
                .filter(worker ->
                        (worker.slot.isClaimedBy(job.files) && worker.machine().decided() >= job.ledger.size())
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
