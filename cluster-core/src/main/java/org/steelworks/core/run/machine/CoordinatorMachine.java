package org.steelworks.core.run.machine;

import java.util.Optional;
import java.util.Set;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/**
 * The coordinator's side of the step protocol: a pure, single-threaded state machine that takes timestamped inputs and
 * acts through a {@link CoordinatorPort}. It forms generations and is not on the critical path of a step.
 *
 * <p>Legal transitions: WAITING → STOPPING (enough workers, or a lost worker) → FINDING_BASE (if some bucket has no
 * holder) → JOURNALING → FORMING (plan sent) → RUNNING (all ready) → ENDING (all finished the last step) → ENDED. A
 * lost worker, a new worker, a stop request or a stalled step leads from any intermediate phase back to STOPPING.
 * STOPPING returns to WAITING while recorded steps depend on {@link MissingHolders}. ENDED is final. Messages are resent until
 * answered, and answers for older generations are dropped.
 *
 * <p>This class makes the transitions. {@link Membership} tracks workers, {@link ProgressWatch} detects failures,
 * {@link GenerationPlanner} plans generations, {@link StepRecorder} feeds the ledger, and {@link CheckpointScheduler} collects
 * checkpoints.
 */
public final class CoordinatorMachine {
    /** Phases of a run. */
    public enum Phase {
        WAITING,
        STOPPING,
        FINDING_BASE,
        JOURNALING,
        FORMING,
        RUNNING,
        ENDING,
        ENDED;

        boolean mayFollow(Phase previous) {
            return switch (this) {
                case WAITING, STOPPING, ENDED -> previous != ENDED;
                case FINDING_BASE -> previous == STOPPING;
                case JOURNALING -> previous == STOPPING || previous == FINDING_BASE;
                case FORMING -> previous == JOURNALING;
                case RUNNING -> previous == FORMING || previous == WAITING;
                case ENDING -> previous == RUNNING;
            };
        }
    }

    /**
     * The minimum time that a worker has to answer Stop. A worker that still sends heartbeats gets the full silence
     * timeout.
     */
    public static final long STOP_REPLY_TIMEOUT_NS = 1_000_000_000L;

    private static final long RESEND_INTERVAL_NS = 200_000_000L;

    /** The run fails after this many worker crashes with no step in between. */
    private static final int MAX_CONSECUTIVE_CRASHES = 3;
    /**
     * A gap this long between ticks means that this process was paused, so it does not count towards any worker's
     * timeout.
     */
    private static final long PAUSE_THRESHOLD_NS = 500_000_000L;

    private final RunPlanSettings settings;
    private final CoordinatorPort port;
    private final Generations generations = new Generations();
    private final PendingData pendingData = new PendingData();
    private final StopRound stopRound = new StopRound();
    private final LastStepReports lastStepReports = new LastStepReports();
    private final Rollbacks rollbacks = new Rollbacks();
    private final RunHistory history;
    private final CheckpointScheduler saves;
    private final Notices notices;
    private final StopIntent stopIntent;
    private final Audits audits;
    private final WorkBalance balance;
    private final Membership workers;
    private final StepRecorder recorder;
    private final GenerationPlanner planner;
    private final ProgressWatch progressWatch;
    private final CoordinatorRecovery takeover;

    private Phase phase = Phase.WAITING;
    /** A worker that is to join after the step in progress, or null. */
    private Member joiningMember;
    /** The last decided step at the time when a join last interrupted a step. */
    private long stepRepeatedForJoin = -1;
    /** Whether the current generation change was caused by a step or member timing out. */
    private boolean changeCausedByTimeout;

    private long phaseStartNs;
    private long lastSendNs;
    private long lastTickNs = -1;

    /**
     * @param lastRecordedStep the last step in the ledger. Replayed steps are compared with the ledger, not rewritten
     * @param lastCheckpointStep the step of the newest published checkpoint, or 0 if there is none
     */
    public CoordinatorMachine(
            RunPlanSettings settings, CoordinatorPort port, long lastRecordedStep, long lastCheckpointStep) {
        this.settings = settings;
        this.port = port;
        Liveness liveness = new Liveness(settings.stateBytes());
        this.history = new RunHistory(lastRecordedStep, lastCheckpointStep);
        this.saves = new CheckpointScheduler(settings, port, history);
        this.notices = new Notices(port, generations, history);
        this.stopIntent = new StopIntent(saves);
        this.audits = new Audits(settings, port, generations, notices, rollbacks);
        this.balance = new WorkBalance(settings, generations, notices);
        this.workers =
                new Membership(settings, port, generations, history, stopRound, liveness, notices, audits, rollbacks);
        this.recorder = new StepRecorder(settings, port, history, saves, lastStepReports);
        this.planner = new GenerationPlanner(
                settings,
                port,
                generations,
                history,
                saves,
                recorder,
                workers,
                pendingData,
                stopIntent,
                audits,
                balance);
        this.progressWatch = new ProgressWatch(port, generations, workers, liveness, saves, lastStepReports, notices);
        this.takeover = new CoordinatorRecovery(
                settings,
                generations,
                history,
                saves,
                pendingData,
                stopIntent,
                workers,
                recorder,
                planner,
                progressWatch,
                audits,
                rollbacks);
    }

    public Phase phase() {
        return phase;
    }

    /** Returns the current plan, or null before the first generation. */
    public GenerationPlan plan() {
        return generations.plan();
    }

    /** Number of the newest generation formed or being formed. */
    public long generationNumber() {
        return generations.number();
    }

    /** Returns the last step passed to the ledger and metrics since any rollback, or -1 before the first generation. */
    public long lastAcceptedStep() {
        return history.lastAcceptedStep();
    }

    /** Whether a worker has registered and has not been lost since. */
    public boolean isRegistered(Member member) {
        return workers.contains(member);
    }

    /** Counts registrations and removals of workers, so that a caller can see in constant time that there was none. */
    public long membershipChanges() {
        return workers.changes();
    }

    /** Returns the component that restores the run's durable state. Use it before any other input. */
    public CoordinatorRecovery takeover() {
        return takeover;
    }

    /** Returns the component that handles the checkpoint inputs that do not change the phase. */
    public CheckpointScheduler saves() {
        return saves;
    }

    /** Returns the component that knows the workers' speed and memory. */
    public WorkBalance balance() {
        return balance;
    }

    /** Keeps generations from growing beyond {@code limit} members, so that a spare joins only in another's place. */
    public void limitMembers(int limit) {
        workers.limitMembers(limit);
    }

    /** The only place where the phase changes. */
    private void enter(Phase next, long nowNs) {
        if (!next.mayFollow(phase)) {
            throw new IllegalStateException("a run cannot change from phase " + phase + " to " + next);
        }
        if (next != Phase.WAITING) {
            takeover.complete();
        }
        phase = next;
        phaseStartNs = nowNs;
        lastSendNs = nowNs;
    }

    // ---- data changes and chapters

    /**
     * Handles a durable data change. It takes effect with the next generation, which is formed now if the run is
     * training.
     */
    public void onDataChanged(long nowNs) {
        pendingData.markPending();
        if (phase == Phase.RUNNING) {
            changeGeneration(ReasonCode.DATA_CHANGED.of(), nowNs);
        }
    }

    /** Handles a move of the feed to another node. Members receive its address with the next generation. */
    public void onFeedMoved(Reason reason, long nowNs) {
        if (phase == Phase.RUNNING || phase == Phase.FORMING) {
            changeGeneration(reason, nowNs);
        } else if (phase == Phase.WAITING) {
            pendingData.feedMoved(true);
        }
    }

    /**
     * Begins a chapter after {@code step}, because the workers' fingerprint has changed or later state may be corrupt.
     * Later records are dropped. Allowed only while the run is waiting with no workers, or has a pending rollback
     * ({@link PendingRollback}).
     */
    public void onChapter(long step) {
        if (rollbacks.due() != null) {
            workers.discardState();
        }
        if (phase != Phase.WAITING || !workers.isEmpty()) {
            throw new IllegalStateException(
                    "a chapter cannot begin while the run is " + phase + " with " + workers.all());
        }
        takeover.beginChapter(step);
        if (stopIntent.isEnding()) {
            end(step, false, Math.max(lastTickNs, phaseStartNs));
        }
    }

    // ---- membership

    /** Registers a worker. {@code inGeneration} is its current generation, or 0 if it has none. */
    public void onRegistered(Member member, long inGeneration, long nowNs) {
        if (phase == Phase.ENDED) {
            port.release(member, "the run has ended");
            return;
        }
        workers.earlierIncarnations(member).forEach(older -> onExited(older, ReasonCode.WORKER_RESTARTED.of(), nowNs));
        if (!workers.register(member)) {
            return;
        }
        if (phase == Phase.WAITING) {
            takeover.onRegistered(member, inGeneration);
            if (workers.count() == 1) {
                phaseStartNs = nowNs;
            }
            tryLeaveWaiting(nowNs);
        } else if (phase == Phase.STOPPING) {
            workers.askToStop(member, nowNs);
        } else if (phase == Phase.RUNNING && workers.canGrow()) {
            joiningMember = member;
            joinAtOnceIfFaster(nowNs);
        }
    }

    /** Applies to a generation's first step, and only once to each step, so that arrivals cannot stop the progress. */
    private void joinAtOnceIfFaster(long nowNs) {
        long decided = progressWatch.lastDecidedStep();
        if (decided == plan().base().step()
                && decided != stepRepeatedForJoin
                && JoinRule.repeatsStep(
                        settings.leaves(),
                        generations.size(),
                        Math.min(workers.count(), workers.maxMembers()),
                        balance.usualLeafSeconds(),
                        (nowNs - phaseStartNs) / 1e9)) {
            stepRepeatedForJoin = decided;
            changeGeneration(ReasonCode.WORKER_JOINS.of(joiningMember.worker()), nowNs);
        }
    }

    private void tryLeaveWaiting(long nowNs) {
        if (rollbacks.due() != null || workers.awaitsHolders()) {
            return;
        }
        if (workers.areAllReattached()) {
            workers.clearReattached();
            balance.recover();
            progressWatch.start(nowNs);
            progressWatch.onAllReady();
            enter(Phase.RUNNING, nowNs);
            takeover.outdatedReason().ifPresent(reason -> changeGeneration(reason, nowNs));
        } else if (workers.hasEnoughWorkers() && takeover.isGracePeriodOver(nowNs - phaseStartNs)) {
            workers.clearReattached();
            changeGeneration(planner.reason(), nowNs);
        }
    }

    /** Handles a worker process that exited without crashing, for example because it was killed. */
    public void onExited(Member member, Reason reason, long nowNs) {
        workers.missing().resolve(member);
        onWorkerLost(member, reason, nowNs);
    }

    /** Handles an unreachable worker. Its process may still be alive and may register again with its state. */
    public void onMissing(Member member, Reason reason, long nowNs) {
        if (workers.contains(member)) {
            workers.missing().add(member);
            onWorkerLost(member, reason, nowNs);
        }
    }

    /**
     * Returns the workers that may hold unsaved steps: the missing ones and those of the newest generation. Empty if no
     * member is missing or every recorded step is in a checkpoint.
     */
    public Set<WorkerId> possibleHolders() {
        return workers.possibleHolders();
    }

    /**
     * Handles a worker crash. The run fails after {@link #MAX_CONSECUTIVE_CRASHES} crashes, on any workers, with no
     * step decided in between.
     */
    public void onCrashed(Member member, Reason reason, long nowNs) {
        boolean countsAsCrash = workers.contains(member) && phase != Phase.WAITING && phase != Phase.ENDED;
        int crashes = countsAsCrash ? progressWatch.recordCrash() : 0;
        onExited(member, reason, nowNs);
        if (crashes >= MAX_CONSECUTIVE_CRASHES) {
            onFailure(
                    ReasonCode.WORKERS_CRASH.of(crashes, Math.max(0, lastAcceptedStep()) + 1, member.worker(), reason),
                    nowNs);
        }
    }

    private void onWorkerLost(Member member, Reason reason, long nowNs) {
        if (!workers.removeLost(member, reason)) {
            return;
        }
        boolean affected =
                switch (phase) {
                    case RUNNING, FORMING, ENDING -> generations.includes(member);
                    case JOURNALING -> generations.pendingIncludes(member);
                    case FINDING_BASE -> planner.hasChosen(member);
                    case WAITING, STOPPING, ENDED -> false;
                };
        if (phase == Phase.STOPPING) {
            tryFinishStopping(nowNs);
        } else if (affected) {
            progressWatch.recordFault(nowNs);
            changeGeneration(ReasonCode.WORKER_LOST.of(member.worker(), reason), nowNs);
        }
    }

    /** Handles a registered worker that is being drained or is surplus. A member is audited before it leaves. */
    public void onLeaving(Member member, Reason reason, long nowNs) {
        if (generations.includes(member) && !workers.isDraining(member) && canAudit()) {
            audits.holdUntilAudited(member, reason);
        } else {
            letLeave(member, reason, nowNs);
        }
    }

    /** Releases a worker at once if other workers hold all state, otherwise after a checkpoint. */
    private void letLeave(Member member, Reason reason, long nowNs) {
        if (reason.is(ReasonCode.PAUSED)) {
            pause(nowNs);
            return;
        }
        if (!workers.contains(member) || phase == Phase.ENDED) {
            return;
        }
        workers.drain(member, reason);
        if (stopIntent.isEnding()) {
            return;
        }
        boolean isMember = plan() != null && (generations.includes(member) || generations.pendingIncludes(member));
        if (!isMember
                || phase == Phase.WAITING
                || phase == Phase.FINDING_BASE
                || workers.remainingWorkersHoldAllBuckets()) {
            workers.releaseDrained(member);
            onExited(member, reason, nowNs);
        } else {
            saveAndEnd(ReasonCode.DRAIN_SAVE.of(), nowNs);
        }
    }

    // ---- ending before the last step

    /** Handles the user's stop request: saves the last decided step and ends the run. */
    public void onStopRequested(long nowNs) {
        saveAndEnd(ReasonCode.STOP_REQUESTED.of(), nowNs);
    }

    /** Handles a shutdown of the run's node: saves the last decided step, so that nothing is recomputed on resume. */
    public void onSuspended(long nowNs) {
        saveAndEnd(ReasonCode.SUSPENDED.of(), nowNs);
    }

    /** Audits the members, saves and ends, to make room for another job. Call it until the run has ended or cannot save. */
    public void onPauseRequested(long nowNs) {
        if (canAudit()) {
            audits.holdUntilAudited(generations.members().get(0), ReasonCode.PAUSED.of());
        } else {
            pause(nowNs);
        }
    }

    private void pause(long nowNs) {
        if (canSave() && !stopIntent.isEnding() && !workers.awaitsHolders()) {
            saveAndEnd(ReasonCode.PAUSED.of(), nowNs);
        }
    }

    /** False from a failed write until the next successful one. */
    public boolean canSave() {
        return history.writeError().isEmpty() && saves.failureReason().isEmpty();
    }

    /** Keeps the surplus workers that have not left yet, because the run's grant has grown again. */
    public void onShrinkCancelled(long nowNs) {
        audits.cancelLeaving(ReasonCode.SCALED_DOWN);
        if (workers.cancelDraining(ReasonCode.SCALED_DOWN)) {
            resumeIfEndingFor(ReasonCode.DRAIN_SAVE, nowNs);
        }
    }

    private void resumeIfEndingFor(ReasonCode cause, long nowNs) {
        if (stopIntent.reason().is(cause) && phase != Phase.ENDED) {
            stopIntent.resume();
            if (phase != Phase.WAITING && phase != Phase.STOPPING) {
                changeGeneration(ReasonCode.TRAINING_RESUMES.of(lastAcceptedStep()), nowNs);
            }
        }
    }

    /**
     * Handles a fatal error that leaves the training state valid. Saves the last decided step if possible, then fails
     * the run.
     */
    public void onFailure(Reason reason, long nowNs) {
        if (phase == Phase.ENDED || stopIntent.isFailing()) {
            return;
        }
        stopIntent.fail(reason, nowNs);
        saveAndEnd(ReasonCode.RUN_FAILS.of(reason), nowNs);
    }

    private void saveAndEnd(Reason reason, long nowNs) {
        if (phase == Phase.ENDED) {
            return;
        }
        stopIntent.requestEnd(reason);
        switch (phase) {
            // No worker has state newer than the newest checkpoint.
            case WAITING, FINDING_BASE -> {
                if (rollbacks.due() == null) {
                    end(history.lastCheckpointStep(), false, nowNs);
                }
            }
            case FORMING, JOURNALING, RUNNING -> changeGeneration(reason, nowNs);
            // STOPPING handles the stop request once all reports have arrived. ENDING only has the checkpoint left to
            // write.
            case STOPPING, ENDING, ENDED -> {}
        }
    }

    /**
     * Returns a user-facing reason why writes are failing or which workers the run is waiting for. Empty if neither
     * applies.
     */
    public Reason blockedReason() {
        if (!history.writeError().isEmpty()) {
            return history.writeError();
        }
        return workers.awaitsHolders() ? workers.holderWaitReason() : stopIntent.saveFailureReason();
    }

    // ---- changing the generation

    private void changeGeneration(Reason reason, long nowNs) {
        planner.setReason(reason);
        changeCausedByTimeout = false;
        joiningMember = null;
        workers.awaitHolders(false);
        stopRound.begin();
        progressWatch.onGenerationEnds();
        generations.dropPending();
        if (workers.isEmpty()) {
            notices.emit(Type.WAITING, lastAcceptedStep(), ReasonCode.NO_WORKER_LEFT.of(reason));
            enter(Phase.WAITING, nowNs);
            if (stopIntent.isEnding()) {
                end(history.lastCheckpointStep(), false, nowNs);
            }
            return;
        }
        enter(Phase.STOPPING, nowNs);
        notices.emit(Type.STOPPING, lastAcceptedStep(), reason);
        workers.all().forEach(member -> workers.askToStop(member, nowNs));
    }

    private void changeGenerationAfterTimeout(Reason reason, long nowNs) {
        changeGeneration(reason, nowNs);
        changeCausedByTimeout = true;
    }

    /**
     * Whether members are being stopped for a reason other than a timeout. In that case, unopened links may simply be
     * slow to open.
     */
    public boolean isStoppingWithoutTimeout() {
        return phase == Phase.STOPPING && !changeCausedByTimeout;
    }

    /** Handles a worker's reply to Stop. */
    public void onStopReport(Member member, long stoppedGeneration, StopReport report, long nowNs) {
        progressWatch.markAlive(member);
        if (phase == Phase.STOPPING && stoppedGeneration == generationNumber() && stopRound.isAsked(member)) {
            workers.onStopped(member, report, pendingData.position());
            tryFinishStopping(nowNs);
        }
    }

    private void tryFinishStopping(long nowNs) {
        if (workers.isEmpty()) {
            changeGeneration(planner.reason(), nowNs);
        } else if (stopRound.isComplete()) {
            chooseStart(nowNs);
        }
    }

    /** Chooses the state from which the next generation starts, once all workers have stopped. */
    private void chooseStart(long nowNs) {
        workers.expelDiverged();
        planner.addReasonDetail(progressWatch.blame(stopRound));
        if (stopRound.isEmpty()) {
            changeGeneration(planner.reason(), nowNs);
            return;
        }
        GenerationPlanner.Start start = planner.choose(stopRound);
        if (start instanceof GenerationPlanner.FromMembers from) {
            enter(Phase.JOURNALING, nowNs);
            planner.form(from);
        } else if (start instanceof GenerationPlanner.FromCheckpoint from) {
            planner.addReasonDetail(from.why());
            enter(Phase.FINDING_BASE, nowNs);
            port.findBase();
        } else if (start instanceof GenerationPlanner.AwaitHolders) {
            workers.awaitHolders(true);
            notices.emit(Type.WAITING, lastAcceptedStep(), workers.holderWaitReason());
            enter(Phase.WAITING, nowNs);
        } else {
            end(history.lastCheckpointStep(), false, nowNs);
        }
    }

    /** Receives the result of the search for a base: the newest valid checkpoint, or the initial weights. */
    public void onBaseFound(Base base, Reason reason, long nowNs) {
        if (phase != Phase.FINDING_BASE) {
            return;
        }
        enter(Phase.JOURNALING, nowNs);
        planner.form(base, reason);
    }

    /**
     * Whether a plan may be journalled now. It normally waits until the steps before it are on disk, because its members
     * may not have all their decisions. While the ledger cannot be written, training continues instead. A restarted
     * coordinator then collects the decisions from the members, or computes the steps again.
     */
    public boolean mayJournal(GenerationPlan plan) {
        return history.isFlushedThrough(plan.recordedThrough())
                || (!history.writeError().isEmpty() && !history.isWaitingForDisk());
    }

    /** Records why the ledger cannot be written. An empty reason means that it can again. */
    public void onStorageBlocked(Reason reason) {
        history.setWriteError(reason);
    }

    /** Sends out the pending plan once it is durable. */
    public void onJournaled(long generation, long nowNs) {
        if (!generations.onJournaled(generation) || phase != Phase.JOURNALING) {
            return;
        }
        Reason reason = generations.commit();
        if (rollbacks.deferred() != null && plan().audit().mode() != AuditPlan.Mode.VOTE) {
            rollBack(rollbacks.deferred(), nowNs);
            return;
        }
        lastStepReports.reset();
        enter(Phase.FORMING, nowNs);
        saves.onGeneration(plan());
        audits.onGeneration();
        notices.emit(Type.GENERATION, plan().base().step(), reason);
        progressWatch.onGeneration(reason, nowNs);
        balance.onGeneration();
        generations.sendPlan(port);
    }

    // ---- notices from members

    /** Handles an unsolicited message from a member. */
    public void onNotice(Member member, StepNotice notice, long nowNs) {
        boolean current = generations.isNewest(notice.generation())
                && generations.includes(member)
                && (phase == Phase.FORMING || phase == Phase.RUNNING || phase == Phase.ENDING);
        progressWatch.onNotice(member, notice, current, nowNs);
        if (notice instanceof StepNotice.Audited audited) {
            onAudited(audited, current, nowNs);
        }
        if (!current) {
            return;
        }
        if (notice instanceof StepNotice.Ready) {
            onReady(member, nowNs);
        } else if (notice instanceof StepNotice.Stable stable) {
            onStable(stable, nowNs);
        } else if (notice instanceof StepNotice.Finished end) {
            onFinished(member, end, nowNs);
        } else if (notice instanceof StepNotice.Overdue overdue && phase == Phase.RUNNING) {
            progressWatch
                    .onOverdue(member, overdue, nowNs)
                    .ifPresent(reason -> changeGenerationAfterTimeout(reason, nowNs));
        } else if (notice instanceof StepNotice.NonFinite nonFinite) {
            onNonFinite(nonFinite, nowNs);
        } else if (notice instanceof StepNotice.Differs differs) {
            onReplicaMismatch(member, differs, nowNs);
        } else if (notice instanceof StepNotice.Computed computed) {
            balance.onComputed(member, computed)
                    .filter(change -> phase == Phase.RUNNING && computed.step() < plan().lastStep())
                    .ifPresent(change -> rebalance(change, nowNs));
        } else if (notice instanceof StepNotice.Settled) {
            onStateReceived(member, nowNs);
        } else if (notice instanceof StepNotice.Failed failed) {
            onFailure(Reason.plain(failed.reason()), nowNs);
        }
    }

    private void rebalance(WorkBalance.Rebalance change, long nowNs) {
        if (change.removed().isEmpty()) {
            changeGeneration(change.reason(), nowNs);
        }
        change.removed().forEach(member -> onLeaving(member, change.reason(), nowNs));
    }

    private void onReady(Member member, long nowNs) {
        generations.onReady(member);
        // A member that missed the last acknowledgement may have no room for another step.
        port.acknowledge(member, history.acknowledgedStep());
        if (phase == Phase.FORMING && generations.areAllReady()) {
            progressWatch.onAllReady();
            enter(Phase.RUNNING, nowNs);
            notices.emit(Type.READY, plan().base().step(), ReasonCode.ALL_READY.of());
            if (lastStepReports.isFinishedBy(generations.size()) || stopIntent.isEnding()) {
                tryEnd(nowNs);
            } else if (workers.canGrow()) {
                changeGeneration(ReasonCode.LATE_WORKER_JOINS.of(), nowNs);
            } else if (pendingData.hasPending()) {
                changeGeneration(ReasonCode.DATA_CHANGED.of(), nowNs);
            }
        }
    }

    /**
     * Forms a new generation once all members have their state, which relieves temporary holders and rebalances the
     * reduction.
     */
    private void onStateReceived(Member member, long nowNs) {
        if (workers.markStateReceived(member) && phase == Phase.RUNNING && !lastStepReports.hasAnyReport()) {
            changeGeneration(ReasonCode.STATE_COPIED.of(), nowNs);
        }
    }

    private void onStable(StepNotice.Stable stable, long nowNs) {
        progressWatch.onStable(stable.decided(), nowNs);
        recorder.record(history.accept(stable.steps()));
        if (!stable.steps().isEmpty()
                && stable.steps().get(0).step() > lastAcceptedStep() + 1
                && phase == Phase.RUNNING) {
            changeGeneration(history.lostRecordsReason(stable.steps().get(0).step() - 1), nowNs);
            return;
        }
        if (stable.decided() > progressWatch.lastDecidedStep()) {
            progressWatch.stepsDecided(stable.decided(), nowNs);
            if (joiningMember != null && phase == Phase.RUNNING && workers.canGrow()) {
                changeGeneration(ReasonCode.WORKER_JOINS.of(joiningMember.worker()), nowNs);
            }
        }
    }

    /** Called when the ledger and metrics have all steps up to {@code step} on disk. */
    public void onRecorded(long step, long nowNs) {
        recorder.onRecorded(step, plan());
        tryEnd(nowNs);
    }

    private void onFinished(Member member, StepNotice.Finished end, long nowNs) {
        if (end.step() != plan().lastStep()) {
            return;
        }
        lastStepReports.addReport(member, end);
        if (!lastStepReports.isFinishedBy(generations.size())) {
            return;
        }
        progressWatch.recovered(end.step(), nowNs);
        if (!recorder.recordLast(plan())) {
            changeGeneration(history.lostRecordsReason(end.step()), nowNs);
            return;
        }
        if (phase == Phase.RUNNING) {
            enter(Phase.ENDING, nowNs);
        }
        tryEnd(nowNs);
    }

    private void tryEnd(long nowNs) {
        if ((phase != Phase.RUNNING && phase != Phase.ENDING) || !recorder.isDurable(plan())) {
            return;
        }
        long step = plan().lastStep();
        boolean completed = step >= settings.lastStep() && !recorder.lacksValidation(step);
        if (completed || stopIntent.isEnding()) {
            end(step, completed, nowNs);
        } else {
            changeGeneration(ReasonCode.TRAINING_RESUMES.of(step), nowNs);
        }
    }

    private void end(long step, boolean completed, long nowNs) {
        if (rollbacks.deferred() != null) {
            rollBack(rollbacks.deferred(), nowNs);
        } else if (!completed && stopIntent.isFailing()) {
            fail(stopIntent.failure());
        } else if (!completed && stopIntent.reason().is(ReasonCode.DRAIN_SAVE)) {
            // This checkpoint was only for draining workers. Release them and resume training.
            stopIntent.resume();
            workers.releaseAllDrained();
            changeGeneration(ReasonCode.TRAINING_RESUMES.of(step), nowNs);
        } else {
            if (completed) {
                audits.onCompleted(step);
            }
            close(Type.ENDED, step, completed ? ReasonCode.COMPLETED.of().withDetail(caveat()) : stopIntent.reason());
            port.ended(step, completed);
        }
    }

    /** Returns the skipped and the disputed steps of a completed run, or an empty reason. */
    public Reason caveat() {
        return RunCaveat.of(plan(), audits.record(), settings.lastStep());
    }

    /** Fails the run without another checkpoint, because its state is absent, suspect or already saved. */
    private void fail(Reason reason) {
        close(Type.FAILED, lastAcceptedStep(), reason);
        port.failed(reason);
    }

    private void close(Type type, long step, Reason reason) {
        enter(Phase.ENDED, phaseStartNs);
        notices.emit(type, step, reason);
        workers.releaseAll(reason);
    }

    private void onNonFinite(StepNotice.NonFinite notice, long nowNs) {
        NonFiniteRule.Diagnosis diagnosis = planner.nonFinite().recordAttempt(plan(), notice);
        Reason description = planner.nonFinite().description();
        notices.emit(Type.NON_FINITE, notice.step(), description);
        if (diagnosis instanceof NonFiniteRule.FaultyDevice faulty) {
            Reason reason = ReasonCode.NON_FINITE_DEVICE.of(faulty.worker(), notice.step());
            planner.nonFinite().reset();
            workers.removeFaulty(faulty.worker(), reason);
            progressWatch.recordFault(nowNs);
            changeGeneration(reason, nowNs);
        } else if (diagnosis instanceof NonFiniteRule.Unexplained unexplained) {
            fail(ReasonCode.NON_FINITE_VARIES.of(description, unexplained.attempts()));
        } else if (diagnosis instanceof NonFiniteRule.Undecided) {
            changeGeneration(ReasonCode.NON_FINITE_RETRIED.of(description), nowNs);
        } else if (settings.skipNonFinite()) {
            planner.skip(notice.step());
            notices.emit(
                    Type.SKIPPED,
                    notice.step(),
                    ReasonCode.NON_FINITE_COUNT.of(plan().countSkippedSteps() + 1, notice.step()));
            changeGeneration(ReasonCode.NON_FINITE_SKIPPED.of(description), nowNs);
        } else {
            onFailure(ReasonCode.NON_FINITE_STOPS.of(description), nowNs);
        }
    }

    /**
     * Handles diverged replicas. It is unknown which is wrong, so the run rolls back to a step at which all matched.
     */
    private void onReplicaMismatch(Member member, StepNotice.Differs notice, long nowNs) {
        if (generations.size() <= notice.primary()) {
            return;
        }
        PendingRollback rollback = workers.onReplicaMismatch(member, notice);
        if (audits.deferRollback(rollback) && canAudit()) {
            changeGeneration(rollback.reason(), nowNs);
        } else {
            rollBack(rollback, nowNs);
        }
    }

    private void rollBack(PendingRollback rollback, long nowNs) {
        rollbacks.setDue(rollback);
        planner.setReason(rollback.reason());
        saves.onRollback();
        generations.dropPending();
        enter(Phase.WAITING, nowNs);
    }

    /** Handles a replayed step that differs from the ledger. Returns false if no rollback can repair that. */
    public boolean onReplayMismatch(Reason mismatch, long nowNs) {
        if (pendingRollback() == null && phase != Phase.ENDED) {
            Optional.ofNullable(audits.onReplayMismatch(mismatch)).ifPresent(rollback -> rollBack(rollback, nowNs));
        }
        return pendingRollback() != null;
    }

    /** Called when the cluster has excluded a faulty worker. The run accepts it again once an operator lifts that. */
    public void onExcluded(WorkerId worker) {
        audits.admit(worker);
    }

    private void onAudited(StepNotice.Audited audited, boolean current, long nowNs) {
        if (!generations.isNewest(audited.generation())
                || generations.isForeign(audited.generation())
                || pendingRollback() != null
                || phase == Phase.ENDED) {
            return;
        }
        if (audited.result().isClean() && !plan().audit().mode().pausesTraining()) {
            audits.onPeriodicClean(audited);
        } else if (current) {
            Audits.Action action = audits.onPaused(audited);
            if (action instanceof Audits.Regroup regroup) {
                changeGeneration(regroup.reason(), nowNs);
                regroup.leaving().forEach((member, reason) -> letLeave(member, reason, nowNs));
            } else {
                rollBack(((Audits.RollBack) action).rollback(), nowNs);
            }
        }
    }

    private boolean canAudit() {
        return phase != Phase.WAITING
                && phase != Phase.ENDED
                && !stopIntent.isEnding()
                && !history.isWaitingForDisk()
                && audits.isPossible(progressWatch.lastDecidedStep());
    }

    /** Starts an audit that is due at once, or releases what waits for one that has become impossible. */
    private void tickAudits(long nowNs) {
        if (!canAudit()) {
            audits.takeLeaving().forEach((member, reason) -> letLeave(member, reason, nowNs));
        } else if (phase == Phase.RUNNING && audits.needsGeneration(progressWatch.lastDecidedStep())) {
            changeGeneration(ReasonCode.AUDIT_DUE.of(), nowNs);
        }
    }

    /** Excludes the workers that caused the pending rollback, without waiting for its chapter. */
    public void excludeBlamedWorkers() {
        if (pendingRollback() != null) {
            workers.excludeBlamed();
        }
    }

    /** Returns the pending rollback of suspect state, or null if there is none. Beginning a chapter clears it. */
    public PendingRollback pendingRollback() {
        return rollbacks.due();
    }

    /** Called when the checkpoint of {@code step} is on disk and valid. */
    public void onPublished(long step, long nowNs) {
        saves.onPublished(step, nowNs);
        tryEnd(nowNs);
    }

    // ---- time

    /** Resends unanswered messages and expels silent workers. Call every few tens of milliseconds. */
    public void onTick(long nowNs) {
        long elapsedNs = lastTickNs < 0 ? 0 : nowNs - lastTickNs;
        lastTickNs = nowNs;
        if (elapsedNs >= PAUSE_THRESHOLD_NS) {
            phaseStartNs += elapsedNs;
            progressWatch.paused(elapsedNs);
        } else {
            progressWatch.elapsed(elapsedNs);
            workers.elapsed(elapsedNs);
        }
        if (stopIntent.isFailing()
                && phase != Phase.ENDED
                && stopIntent.shouldAbandonFinalSave(workers.isAnyWorking(), nowNs)) {
            fail(stopIntent.failure().and(saves.failureReason()));
        }
        if (!canSave()) {
            resumeIfEndingFor(ReasonCode.PAUSED, nowNs);
        }
        tickAudits(nowNs);
        switch (phase) {
            case WAITING -> tryLeaveWaiting(nowNs);
            case STOPPING -> tickStopping(nowNs);
            case FORMING -> tickForming(nowNs);
            case RUNNING, ENDING -> tickRunning(nowNs);
            case FINDING_BASE, JOURNALING, ENDED -> {}
        }
    }

    private void tickStopping(long nowNs) {
        if (tryStartResend(nowNs)) {
            stopRound.pendingMembers().forEach(member -> port.stop(member, generationNumber()));
        }
        if (nowNs - phaseStartNs >= STOP_REPLY_TIMEOUT_NS && workers.expelSilent(phaseStartNs, nowNs)) {
            progressWatch.dropBlame();
            tryFinishStopping(nowNs);
        }
    }

    private void tickForming(long nowNs) {
        if (replaceDeadOrHung(nowNs)) {
            return;
        }
        Optional<Reason> timeoutReason = progressWatch.checkForming();
        if (timeoutReason.isPresent()) {
            changeGenerationAfterTimeout(timeoutReason.get(), nowNs);
            return;
        }
        progressWatch.reportLongWork(nowNs);
        if (tryStartResend(nowNs)) {
            generations.sendPlan(port);
        }
    }

    private boolean replaceDeadOrHung(long nowNs) {
        Optional<Reason> lost = progressWatch.expelDeadOrHung(nowNs);
        lost.ifPresent(reason -> changeGeneration(reason, nowNs));
        return lost.isPresent();
    }

    private void tickRunning(long nowNs) {
        boolean finished = lastStepReports.isFinishedBy(generations.size());
        // After the last step there is no later one to save, so only a new generation can repeat the save.
        if (finished && saves.isRetryDue(nowNs) && history.lastCheckpointStep() < plan().lastStep()) {
            changeGeneration(ReasonCode.SAVE_RETRIED.of(), nowNs);
            return;
        }
        // Once storage has all parts of the last checkpoint, the run no longer needs its workers.
        if (!(finished && saves.isPublishing()) && replaceDeadOrHung(nowNs)) {
            return;
        }
        if (history.isWaitingForDisk()) {
            progressWatch.onWaitingForDisk(nowNs);
        }
        Optional<Reason> timeoutReason = progressWatch.checkStep(finished, nowNs);
        if (timeoutReason.isPresent()) {
            changeGenerationAfterTimeout(timeoutReason.get(), nowNs);
        } else {
            progressWatch.reportLongWork(nowNs);
            requestSave(nowNs);
        }
    }

    private void requestSave(long nowNs) {
        long step = saves.stepToRequest(progressWatch.lastDecidedStep(), nowNs);
        if (step >= 0 && tryStartResend(nowNs)) {
            generations.members().forEach(member -> port.save(member, generationNumber(), step));
        }
    }

    private boolean tryStartResend(long nowNs) {
        boolean due = nowNs - lastSendNs >= RESEND_INTERVAL_NS;
        if (due) {
            lastSendNs = nowNs;
        }
        return due;
    }
}
