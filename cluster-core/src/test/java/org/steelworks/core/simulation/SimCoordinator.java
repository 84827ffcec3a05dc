package org.steelworks.core.simulation;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.CoordinatorPort;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.simulation.SimDurations.Operation;
import org.steelworks.core.step.StepMachine;

/**
 * A simulated coordinator process. Each incarnation has a new {@link CoordinatorMachine}. The journal, ledger and
 * checkpoints survive restarts.
 */
final class SimCoordinator implements CoordinatorPort {
    private static final long MS = 1_000_000L;
    /** A worker that has been responsive for this long must be known to the coordinator. */
    private static final long RESPONSIVE_NS = 4_000 * MS;

    /** How long a coordinator that is shutting down waits for the running generation's members to register. */
    private static final long GRACE_NS = 1_500 * MS;

    private record PendingSave(long step, long since, boolean timed, Map<Integer, long[]> buckets) {}

    private final SimWorld world;
    private CoordinatorMachine machine;
    private long incarnation;
    /** The simulated file contents of each reported checkpoint part. */
    private final Map<WorkerProtocol.PartReport, Map<Integer, long[]>> partContents = new IdentityHashMap<>();
    /** The checkpoint that is being collected or published, or null. */
    private PendingSave save;

    private final Deque<Runnable> queuedInputs = new ArrayDeque<>();
    private final Set<Member> expelled = new HashSet<>();
    /** The ledger writes that wait for disk space. They are lost with the process. */
    private final List<List<StableStep>> queuedRecords = new ArrayList<>();

    private long pausedUntilNs;
    private boolean stopJournalled;
    private boolean suspended;
    /** The time at which a running generation was suspended for node shutdown, or -1. */
    private long suspendedNs;

    private long startNs;
    private int pendingDataWrites;
    /** The members that have registered and have not been lost. */
    private final Set<Member> registeredMembers = new HashSet<>();
    /** Whether a chapter is being made durable. */
    private boolean startingChapter;

    private boolean replayDiffers;

    /** The last step that was written or compared. During a replay it is below the ledger's end, as in the real files. */
    private long durableStep;

    private String lastEvent = "";

    SimCoordinator(SimWorld world) {
        this.world = world;
    }

    void start() {
        int[] elements = new int[world.reference.buckets];
        java.util.Arrays.fill(elements, 10);
        RunPlanSettings settings = new RunPlanSettings(
                world.reference.leaves,
                elements,
                world.reference.spec.units(),
                world.minWorkers,
                world.slots,
                world.replicas,
                world.reference.steps,
                world.reference.spec.weightsDigestEvery(),
                world.skipNonFinite,
                world.reference.spec.snapshotDue(),
                world.saveEveryNs,
                SimValues::combineDigests,
                world.devices.settings);
        long published =
                world.checkpoints.keySet().stream().mapToLong(s -> s).max().orElse(0);
        machine = new CoordinatorMachine(settings, this, world.ledger.size(), published);
        suspended = false;
        suspendedNs = -1;
        registeredMembers.clear();
        startingChapter = false;
        startNs = world.now();
        if (world.journal != null) {
            // Sometimes the new coordinator runs on another node, which also moves the data feed.
            machine.takeover().recover(world.journal, stopJournalled, world.random.nextInt(3) == 0);
        }
        machine.takeover().data(world.dataChangePoint, world.pendingDataChanges > 0);
        if (!world.ledger.isEmpty() && SimWorld.lacksValidation(world.ledger.get(world.ledger.size() - 1))) {
            machine.takeover().markValidationMissing(world.ledger.size());
        }
        replayDiffers = false;
        durableStep = world.ledger.size();
        machine.takeover().audits(world.devices.record);
        tick(++incarnation);
        if (world.devices.record.rollback() != null) {
            world.rollBackTo(world.devices.record.rollback().lastGoodStep());
            machine.onChapter(world.chapterStartStep);
        }
    }

    private void tick(long expectedIncarnation) {
        world.schedule(world.tickNs(10 * MS), () -> {
            if (machine != null && incarnation == expectedIncarnation) {
                // After a pause, the tick is delivered before the queued messages.
                if (world.now() >= pausedUntilNs) {
                    machine.onTick(world.now());
                    rollBackIfCorruptionSuspected();
                    while (machine != null && !queuedInputs.isEmpty()) {
                        queuedInputs.poll().run();
                    }
                }
                tick(expectedIncarnation);
            }
        });
    }

    /** Runs the input now, or when the paused process resumes. A restart drops it. */
    private void runWhenUnpaused(Runnable input) {
        if (machine == null) {
            return;
        }
        if (world.now() < pausedUntilNs) {
            queuedInputs.add(input);
        } else {
            input.run();
        }
    }

    /** Pauses the process for the given time, as SIGSTOP and SIGCONT would. */
    void pause(long durationNs) {
        pausedUntilNs = world.now() + durationNs;
    }

    /** Simulates a user's stop request, which is journalled before it takes effect. */
    void stop() {
        runWhenUnpaused(() -> {
            stopJournalled = true;
            machine.onStopRequested(world.now());
        });
    }

    /** Simulates a graceful node shutdown. It is not journalled, so a successor is unaware of it. */
    void suspend() {
        runWhenUnpaused(() -> {
            // Just after a takeover, the training members have yet to register.
            if (machine.phase() == CoordinatorMachine.Phase.WAITING && world.now() - startNs < GRACE_NS) {
                world.schedule(10 * MS, this::suspend);
                return;
            }
            if (!suspended) {
                suspended = true;
                suspendedNs = machine.phase() == CoordinatorMachine.Phase.RUNNING ? world.now() : -1;
            }
            machine.onSuspended(world.now());
        });
    }

    /** Asks for a pause until the run ends or cannot save, as the run's driver does. */
    void pauseForAnotherJob() {
        long asked = incarnation;
        runWhenUnpaused(() -> {
            suspended = true;
            if (!startingChapter && world.now() - startNs >= GRACE_NS) {
                machine.onPauseRequested(world.now());
            }
            world.schedule(20 * MS, () -> {
                if (incarnation == asked && machine.canSave()) {
                    pauseForAnotherJob();
                }
            });
        });
    }

    void drain(int slot) {
        machine.onLeaving(world.workers.get(slot).member(), Reason.plain("drained"), world.now());
    }

    /** Signals that a change to the run's data has been stored durably. */
    void onDataChanged() {
        runWhenUnpaused(() -> machine.onDataChanged(world.now()));
    }

    /** Moves the data feed to another node, in any phase. */
    void feedMoved() {
        runWhenUnpaused(
                () -> machine.onFeedMoved(Reason.plain("the training data now comes from another node"), world.now()));
    }

    void kill() {
        if (machine == null) {
            return;
        }
        world.trace(() -> "coordinator killed");
        if (!queuedRecords.isEmpty() && world.journal != null && !world.anyWorkerHasAllDecisions) {
            world.maxStepAtFileLoss = Math.max(world.maxStepAtFileLoss, world.journal.recordedThrough());
        }
        machine = null;
        incarnation++;
        partContents.clear();
        queuedRecords.clear();
        save = null;
        queuedInputs.clear();
        pendingDataWrites = 0;
        pausedUntilNs = 0;
        world.schedule(100 * MS + world.random.nextInt(3000) * MS, this::start);
    }

    /** Simulates the loss of the coordinator's machine and disk. The successor's copies of the files may be stale. */
    void killAndLoseDisk() {
        if (machine != null) {
            kill();
            world.loseFiles();
        }
    }

    String describe() {
        return machine == null
                ? "coordinator dead"
                : "coordinator " + machine.phase() + " number " + machine.generationNumber() + " accepted "
                        + machine.lastAcceptedStep() + " last event " + lastEvent;
    }

    // ---- from workers and nodes

    void onRegistered(Member member, long inGeneration, int hardwareVersion) {
        runWhenUnpaused(() -> {
            if (world.nanSlotExcluded && member.worker().slot() == world.nanSlot) {
                return;
            }
            if (startingChapter || hardwareVersion < world.chapterHardwareVersion) {
                return;
            }
            if (hardwareVersion > world.chapterHardwareVersion) {
                startChapter(hardwareVersion);
                return;
            }
            registeredMembers.add(member);
            machine.onRegistered(member, inGeneration, world.now());
        });
    }

    /** Starts a new chapter once only workers with a different fingerprint remain. */
    private void startChapter(int hardwareVersion) {
        if (machine.phase() != CoordinatorMachine.Phase.WAITING || !registeredMembers.isEmpty()) {
            return;
        }
        startingChapter = true;
        long expectedIncarnation = incarnation;
        world.schedule(world.random.nextInt(30) * MS, () -> {
            if (machine == null || incarnation != expectedIncarnation) {
                return;
            }
            queuedRecords.clear();
            world.beginChapter(hardwareVersion);
            world.schedule(world.random.nextInt(30) * MS, () -> {
                if (machine != null && incarnation == expectedIncarnation) {
                    runWhenUnpaused(() -> {
                        startingChapter = false;
                        if (machine.phase() == CoordinatorMachine.Phase.WAITING) {
                            machine.onChapter(world.chapterStartStep);
                        }
                    });
                }
            });
        });
    }

    void onExited(Member member) {
        runWhenUnpaused(() -> {
            registeredMembers.remove(member);
            machine.onExited(member, Reason.plain("killed"), world.now());
        });
    }

    void onStopReport(Member member, long number, StopReport report) {
        runWhenUnpaused(() -> machine.onStopReport(member, number, report, world.now()));
    }

    void notice(Member member, StepNotice notice) {
        if (!(notice instanceof StepNotice.Heartbeat)) {
            world.trace(() -> member + " " + notice);
        }
        runWhenUnpaused(() -> {
            machine.onNotice(member, notice, world.now());
            rollBackIfCorruptionSuspected();
        });
    }

    private void rollBackIfCorruptionSuspected() {
        if (machine == null || machine.pendingRollback() == null || startingChapter) {
            return;
        }
        startingChapter = true;
        long expectedIncarnation = incarnation;
        world.schedule(world.random.nextInt(30) * MS, () -> {
            if (machine != null && incarnation == expectedIncarnation) {
                queuedRecords.clear();
                save = null;
                replayDiffers = false;
                world.rollBackTo(machine.pendingRollback().lastGoodStep());
                startingChapter = false;
                machine.onChapter(world.chapterStartStep);
                world.schedule(2 * MS, () -> world.corrupted = world.devices.fault != SimDeviceFaults.Fault.NONE);
            }
        });
    }

    void part(WorkerProtocol.PartReport part, Map<Integer, long[]> saved) {
        runWhenUnpaused(() -> {
            partContents.put(part, saved);
            if (machine.plan() != null) {
                machine.saves().onPart(part, world.now());
            }
        });
    }

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        if (save == null) {
            save = new PendingSave(part.step(), machine.plan().savesSince(), timed, new HashMap<>());
        }
        world.check(
                save.step == part.step(), "a part of step " + part.step() + " comes while " + save.step + " is saved");
        PendingSave pendingSave = save;
        if (part instanceof WorkerProtocol.SaveFailed failed) {
            scheduleForSave(pendingSave, MS, () -> failSave(failed.reason()));
            return;
        }
        pendingSave.buckets.putAll(partContents.remove(part));
        if (pendingSave.buckets.size() == world.reference.buckets) {
            scheduleForSave(pendingSave, world.durations.of(Operation.PUBLISH), this::publishWhenDurable);
        }
    }

    @Override
    public void abandonSave(long step) {
        if (save != null && save.step == step) {
            save = null;
        }
    }

    /** Runs the action after a delay, unless the save has been abandoned. */
    @SuppressWarnings("ReferenceEquality")
    private void scheduleForSave(PendingSave pendingSave, long delayNs, Runnable action) {
        world.schedule(
                delayNs,
                () -> runWhenUnpaused(() -> {
                    if (save == pendingSave) {
                        action.run();
                    }
                }));
    }

    private void failSave(String reason) {
        long step = save.step;
        save = null;
        machine.saves().onFailed(step, Reason.plain(reason), world.now());
    }

    private void publishWhenDurable() {
        PendingSave pendingSave = save;
        if (world.diskFull) {
            failSave("no space left");
        } else if (Math.min(durableStep, world.ledger.size()) < pendingSave.step || replayDiffers) {
            scheduleForSave(pendingSave, world.tickNs(20 * MS), this::publishWhenDurable);
        } else if (world.chance(0.1)) {
            failSave("no space left");
        } else {
            SimState state = new SimState(world.reference.buckets);
            pendingSave.buckets.forEach((b, value) -> state.set(b, value[0], value[1]));
            for (int b = 0; b < world.reference.buckets; b++) {
                world.checkUnlessCorrupted(
                        state.equals(world.reference.state(pendingSave.step), b),
                        "checkpoint " + pendingSave.step + " is of another history");
            }
            world.checkpoints.put(pendingSave.step, state);
            if (pendingSave.timed) {
                world.timedCheckpoints.add(pendingSave.step);
            }
            save = null;
            machine.onPublished(pendingSave.step, world.now());
        }
    }

    // ---- effects

    @Override
    public void stop(Member member, long number) {
        SimWorker worker = world.workers.get(member.worker().slot());
        world.message(-1, member.worker().slot(), () -> worker.stop(member, number));
    }

    @Override
    public void sendPlan(Member member, GenerationPlan plan) {
        SimWorker worker = world.workers.get(member.worker().slot());
        world.message(-1, member.worker().slot(), () -> worker.plan(member, plan));
    }

    @Override
    public void acknowledge(Member member, long step) {
        SimWorker worker = world.workers.get(member.worker().slot());
        world.message(-1, member.worker().slot(), () -> worker.onRecorded(member, step));
    }

    @Override
    public void save(Member member, long generation, long step) {
        SimWorker worker = world.workers.get(member.worker().slot());
        world.message(-1, member.worker().slot(), () -> worker.save(member, generation, step));
    }

    @Override
    public boolean isLocal(Member member) {
        return false;
    }

    @Override
    public void recordValidation(long step, double loss) {
        world.checkUnlessCorrupted(
                Double.valueOf(loss).equals(world.reference.decision(step).validationLoss()),
                "step " + step + " has another validation");
        world.check(step >= world.ledger.size(), "the validation of step " + step + " is added after later steps");
        boolean queued = queuedRecords.stream().flatMap(List::stream).anyMatch(record -> record.step() == step);
        world.check(queued || step == world.ledger.size(), "step " + step + " is validated before it is recorded");
        queuedRecords.replaceAll(records -> records.stream()
                .map(record -> record.step() == step ? record.withValidationLoss(loss) : record)
                .toList());
        if (step == world.ledger.size()) {
            world.ledger.set((int) step - 1, world.ledger.get((int) step - 1).withValidationLoss(loss));
        }
        world.resumedValidations++;
    }

    @Override
    public void release(Member member, String reason) {
        kill(member);
    }

    @Override
    public void expel(Member member, Reason reason) {
        expelled.add(member);
        world.expelledSlots.add(member.worker().slot());
        // The process may have exited before its registration arrived.
        registeredMembers.remove(member);
        kill(member);
    }

    /**
     * Kills the worker only if it is paused 2 seconds later. A worker that is only partitioned, or resumes in time,
     * rejoins with its state intact.
     */
    @Override
    public void expelIfSilent(Member member, Reason reason) {
        expelled.add(member);
        world.expelledSlots.add(member.worker().slot());
        registeredMembers.remove(member);
        SimWorker worker = world.workers.get(member.worker().slot());
        world.schedule(2_000 * MS, () -> {
            if (worker.isPaused()) {
                kill(member);
            }
        });
    }

    @Override
    public void excludeFaulty(Member member, Reason reason) {
        world.check(
                member.worker().slot() == Math.max(world.nanSlot, world.devices.slot),
                "the healthy " + member + " is excluded");
        world.nanSlotExcluded = true;
        expel(member, reason);
    }

    private void kill(Member member) {
        SimWorker worker = world.workers.get(member.worker().slot());
        world.schedule(MS, () -> {
            if (worker.alive() && worker.member().equals(member)) {
                worker.kill();
            }
        });
    }

    @Override
    public void persistDataChangePoint(DataPlace changePoint) {
        long expectedIncarnation = incarnation;
        pendingDataWrites++;
        boolean writeImmediately = world.random.nextBoolean();
        if (writeImmediately) {
            world.commitDataChanges(changePoint);
        }
        world.schedule(1 + world.random.nextInt(20) * MS, () -> {
            if (machine != null && incarnation == expectedIncarnation) {
                world.commitDataChanges(changePoint);
                pendingDataWrites--;
            }
        });
    }

    @Override
    public void journal(GenerationPlan plan) {
        long expectedIncarnation = incarnation;
        if (pendingDataWrites > 0
                || world.now() < world.journalDownUntilNs
                || (!queuedRecords.isEmpty() && !machine.mayJournal(plan))) {
            world.schedule(world.tickNs(MS), () -> {
                if (machine != null && incarnation == expectedIncarnation) {
                    journal(plan);
                }
            });
            return;
        }
        boolean writeImmediately = world.random.nextBoolean();
        if (writeImmediately) {
            writeJournal(plan);
        }
        world.schedule(1 + world.random.nextInt(5) * MS, () -> {
            if (machine != null && incarnation == expectedIncarnation) {
                writeJournal(plan);
                machine.onJournaled(plan.generation().number(), world.now());
            }
        });
    }

    /** Journals a plan. Delayed writes never replace a newer generation. */
    private void writeJournal(GenerationPlan plan) {
        if (world.journal == null
                || world.journal.generation().number() <= plan.generation().number()) {
            world.journal = plan;
        }
    }

    @Override
    public void storeAudits(AuditRecord record) {
        world.devices.store(record);
    }

    @Override
    public void findBase() {
        checkFallbackIsNecessary();
        long expectedIncarnation = incarnation;
        world.schedule(world.durations.of(Operation.FIND_BASE), () -> {
            if (machine != null && incarnation == expectedIncarnation) {
                long newest = world.checkpoints.keySet().stream()
                        .mapToLong(s -> s)
                        .max()
                        .orElse(0);
                world.check(newest >= world.chapterStartStep, "step " + newest + " is before the chapter");
                if (newest < world.ledger.size()) {
                    world.checkpointFallbacks++;
                }
                Base base = newest == 0
                        ? Base.initial()
                        : Base.checkpoint(
                                newest, world.reference.decision(newest).appliedSteps(), Long.toString(newest));
                machine.onBaseFound(base, Reason.plain("newest checkpoint is of step " + newest), world.now());
            }
        });
    }

    /** Checks that the run falls back to a checkpoint only if some bucket has no responsive holder. */
    private void checkFallbackIsNecessary() {
        if (world.ledger.size() < world.maxStepAtFileLoss) {
            return;
        }
        long newest = newestRecoverableStep(RESPONSIVE_NS);
        long saved = world.checkpoints.keySet().stream().mapToLong(s -> s).max().orElse(0);
        // State that is behind the ledger and no newer than the checkpoint saves no step.
        boolean useless = newest < world.ledger.size() && newest <= saved;
        world.check(
                newest < 0 || useless,
                "the run goes back to a checkpoint though all buckets of step " + newest + " have holders");
    }

    /** Checks that a graceful shutdown saved the last step for which the members hold every bucket. */
    private void checkLatestStepWasSaved(long saved) {
        if (world.ledger.size() < world.maxStepAtFileLoss) {
            return;
        }
        long newest = newestRecoverableStep(world.now() - suspendedNs);
        world.check(
                newest <= saved,
                "ended with step " + saved + " though all buckets of step " + newest + " have holders");
    }

    /**
     * Returns the newest decided step among workers that have been responsive for {@code durationNs}, or -1 if they do not
     * hold all its buckets.
     */
    private long newestRecoverableStep(long durationNs) {
        List<StepMachine> responsive = world.workers.stream()
                .filter(worker -> worker.alive() && !worker.isPaused() && !expelled.contains(worker.member()))
                .filter(worker ->
                        world.now() - worker.responsiveSinceNs() > durationNs && world.reachableFor(worker, durationNs))
                .map(SimWorker::machine)
                .filter(member -> member.generation() > world.devices.record.supersededGeneration())
                .filter(member -> member.decided() <= world.dataChangePoint.step()
                        || member.generation() >= world.dataChangePoint.generation())
                .toList();
        long newest = responsive.stream().mapToLong(StepMachine::decided).max().orElse(-1);
        BitSet covered = new BitSet();
        responsive.stream()
                .filter(member -> member.decided() == newest)
                .forEach(member -> covered.or(member.heldBuckets()));
        return covered.cardinality() < world.reference.buckets ? -1 : newest;
    }

    @Override
    public void record(List<StableStep> steps) {
        if (world.diskFull) {
            queuedRecords.add(steps);
            machine.onStorageBlocked(Reason.plain("no space left"));
        } else {
            write(steps);
        }
    }

    void onSpaceFreed() {
        while (!queuedRecords.isEmpty()) {
            write(queuedRecords.remove(0));
        }
        if (machine != null) {
            machine.onStorageBlocked(Reason.NONE);
        }
    }

    /** Returns the last stable step, whether or not it is on disk. */
    long lastAcceptedStep() {
        return machine == null ? -1 : machine.lastAcceptedStep();
    }

    private boolean differsFromLedger(Decision decision) {
        return world.devices.fault != SimDeviceFaults.Fault.NONE
                && decision.step() <= world.ledger.size()
                && !decision.gradientDigest()
                        .equals(world.ledger.get((int) decision.step() - 1).gradientDigest());
    }

    private void onReplayMismatch() {
        replayDiffers = true;
        world.schedule(1, () -> {
            if (machine != null && replayDiffers && !machine.onReplayMismatch(Reason.plain("differs"), world.now())) {
                world.devices.replayFailed = true;
                world.ended = true;
            }
        });
    }

    private void write(List<StableStep> steps) {
        for (StableStep step : steps) {
            Decision decision = step.decision();
            if (replayDiffers || differsFromLedger(decision)) {
                onReplayMismatch();
                return;
            }
            world.check(
                    step.durationNs() == StableStep.UNKNOWN
                            || (step.durationNs() >= 0 && step.durationNs() <= world.now()),
                    "step " + step.step() + " took " + step.durationNs() + " ns of " + world.now());
            Decision expected = world.reference.decision(decision.step());
            world.checkUnlessCorrupted(
                    decision.equals(
                            SimWorld.lacksValidation(decision) ? expected.withValidationLoss(Double.NaN) : expected),
                    "step " + decision.step() + " was recorded as " + decision + " instead of "
                            + world.reference.decision(decision.step()));
            if (decision.step() > world.ledger.size()) {
                world.check(decision.step() == world.ledger.size() + 1L, "the ledger skips to " + decision.step());
                world.ledger.add(decision);
            } else if (decision.step() == world.ledger.size() && !SimWorld.lacksValidation(decision)) {
                world.ledger.set(world.ledger.size() - 1, decision);
            }
            durableStep = decision.step();
        }
        long expectedIncarnation = incarnation;
        int chapters = world.chapterHardwareVersion + world.rollbacks;
        long last = steps.get(steps.size() - 1).step();
        world.schedule(world.durations.of(Operation.RECORD), () -> {
            // Acknowledgements never arrive after the next chapter has begun.
            if (machine != null
                    && incarnation == expectedIncarnation
                    && chapters == world.chapterHardwareVersion + world.rollbacks) {
                machine.onRecorded(last, world.now());
            }
        });
    }

    /** The time of the first expulsion, or -1. */
    long firstExpelledNs = -1;

    @Override
    public void publishEvent(RunNotice notice) {
        lastEvent = notice.type() + " " + notice.reason();
        if (notice.type() == RunNotice.Type.GENERATION) {
            world.generations++;
            if (machine.plan().base().source() != Base.Source.MEMBERS) {
                durableStep = machine.plan().base().step();
            }
            if (save != null && save.since != machine.plan().savesSince()) {
                save = null;
            }
        } else if (notice.type() == RunNotice.Type.OVERDUE) {
            world.overdueReports++;
        } else if (notice.type() == RunNotice.Type.EXPELLED && firstExpelledNs < 0) {
            firstExpelledNs = world.now();
        } else if (notice.type() == RunNotice.Type.SLOW) {
            world.reportedSlow.putIfAbsent(notice.worker(), notice.step());
        }
        world.trace(() ->
                "event g" + notice.generation() + " step " + notice.step() + " " + notice.worker() + " " + lastEvent);
    }

    @Override
    public void ended(long step, boolean completed) {
        if (!completed) {
            checkStopAndRestart(step);
            return;
        }
        world.check(step == world.reference.steps, "ended at step " + step);
        world.ended = true;
    }

    /** Checks that a requested stop saved the last step, then lets a new coordinator resume the run. */
    private void checkStopAndRestart(long step) {
        world.check(stopJournalled || suspended, "stopped without being asked to");
        world.check(step <= world.ledger.size(), "stopped at step " + step + " before that is recorded");
        world.check(step == 0 || world.checkpoints.containsKey(step), "stopped at " + step + " without a checkpoint");
        if (stopJournalled) {
            world.stops++;
        } else {
            world.suspends++;
            if (suspendedNs >= 0) {
                checkLatestStepWasSaved(step);
            }
            if (world.random.nextBoolean()) {
                world.workers.forEach(SimWorker::kill);
            }
        }
        stopJournalled = false;
        kill();
    }

    @Override
    public void failed(Reason reason) {
        boolean expectedFailure = world.reference.nonFiniteStep > 0
                && !world.skipNonFinite
                && reason.english().contains("not finite");
        if (expectedFailure) {
            onSpaceFreed();
            long before = world.reference.nonFiniteStep - 1;
            world.check(
                    world.ledger.size() == before || world.ledger.size() == before - 1,
                    "failed at a step that is not finite with " + world.ledger.size() + " steps recorded");
            world.endedOnNonFiniteStep = true;
            world.ended = true;
        } else {
            world.failure = reason.english();
        }
    }
}
