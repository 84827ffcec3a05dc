package org.steelworks.core.run;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.CoordinatorPort;
import org.steelworks.core.run.machine.GenerationChange;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;

/**
 * Drives a run's {@link CoordinatorMachine}: passes inputs to it and carries out its effects. It also begins chapters,
 * and journals the result that it reaches. The machine owns the phase of the generation, and {@link RunLife} owns the
 * run's state and its result. A request to stop, suspend or pause waits in {@code RunLife}. {@link StopTiming} decides
 * when the machine hears of it.
 *
 * <p>A generation is one set of workers with a plan. A chapter is a span of steps with one fingerprint. A rollback of
 * suspect steps begins a new chapter, but a return to a checkpoint after lost workers does not. A slot supervises one
 * worker. The fence is the number of the job scheduler's term. The journal's state ignores an event that follows one
 * with a higher fence.
 *
 * <p>The {@link RunCoordinator} actor owns the driver, and calls it only on its own thread. Callbacks of storage and the
 * feed become messages to that actor. After each input, the actor calls {@link #publishChanges}. If there are then
 * {@link JournalWrite}s, it persists them, runs their actions, and publishes the changes again. It passes no input once
 * {@link RunEvent.Ended} is durable. A restarted actor creates a new driver.
 */
final class RunDriver implements CoordinatorPort {
    private static final Logger LOG = LoggerFactory.getLogger(RunDriver.class);
    private static final long TIMES_INTERVAL_NS = 2_000_000_000L;

    /** An event to journal, and the action to run once it is durable. */
    record JournalWrite(RunEvent event, Runnable onDurable) {}

    private final RunAssignment assignment;
    private final RunId run;
    private final RunStorage storage;
    private final RunFeed feed;
    private final RunLife life;
    private final RunEnvironment environment;
    private final CoordinatorMachine stateMachine;
    private final SlotTable slots = new SlotTable();
    private final PlanDelivery planDelivery = new PlanDelivery();
    private final List<JournalWrite> pendingJournalWrites = new ArrayList<>();
    private final DataStallMonitor dataStalls = new DataStallMonitor(this::publishEvent);

    private final Chapters chapters;
    private final RunDevices devices;
    private final WorkerRoster roster;
    private final RunReports reports;
    private final StopTiming stops;
    private final ReplyDesk replies;

    /** The plan that {@link #journalPlanIfAllowed} holds back, or null. */
    private GenerationPlan pendingPlan;
    /** The number of data change points that storage is still writing. No plan is journalled meanwhile. */
    private int pendingDataChanges;
    /**
     * The last step that storage has reported as recorded. It may be ahead of the last checkpoint. Only a new chapter
     * lowers it.
     */
    private long durableStep;
    /** The last generation that this driver has passed to the feed and to storage, or 0. */
    private long servedGeneration;

    private int writesAwaitingSpace;

    private long timesShownNs;
    private List<WorkerTime> shownTimes = List.of();

    RunDriver(
            RunAssignment assignment,
            RunState state,
            RunStorage.History history,
            RunStorage storage,
            RunFeed feed,
            RunLife life,
            RunEnvironment environment) {
        this.assignment = assignment;
        this.run = assignment.setup().run();
        this.storage = storage;
        this.feed = feed;
        this.life = life;
        this.environment = environment;
        this.timesShownNs = nowNs();
        this.chapters = new Chapters(assignment, state.chapter(), history, pendingJournalWrites::add);
        this.durableStep = history.lastRecordedStep();
        this.stateMachine =
                new CoordinatorMachine(assignment.plan(), this, history.lastRecordedStep(), history.published());
        this.devices = new RunDevices(assignment, state, history, storage, environment, pendingJournalWrites::add);
        this.roster = new WorkerRoster(
                assignment, slots, devices, stateMachine, chapters, life, environment, this::publishEvent);
        this.reports = new RunReports(assignment, stateMachine, slots, life, environment);
        this.stops = new StopTiming(life, stateMachine, nowNs());
        this.replies = new ReplyDesk(storage, environment, assignment.purpose() == RunAssignment.Purpose.REPLAY);
        stateMachine.takeover().rollback(history.requiredRollback());
        if (chapters.current().fingerprint() != null) {
            startRecoveredRollback(chapters.current().fingerprint());
        }
        if (assignment.lastGeneration()
                > (state.plan() == null ? 0 : state.plan().generation().number())) {
            stateMachine.takeover().skipGenerations(assignment.lastGeneration());
        } else if (state.plan() != null) {
            boolean feedMoved = state.feed() != null && !state.feed().equals(feed.endpoint());
            stateMachine.takeover().recover(state.plan(), feedMoved);
        }
        // This copy of the folder may lack replies that the workers have trained on.
        if (storage.isReplicated()
                && assignment.setup().recordsReplies()
                && assignment.purpose() != RunAssignment.Purpose.REPLAY) {
            stateMachine.takeover().discardWorkersState();
        }
        stateMachine.takeover().data(history.data(), history.hasPendingDataChanges());
        stateMachine.takeover().audits(history.audits());
        if (history.validationMissing()) {
            stateMachine.takeover().markValidationMissing(history.lastRecordedStep());
        }

        if (history.lastRecordedStep() > 0) {
            environment.report(new RunUpdate.ResumedFrom(history.lastRecordedStep(), 0));
        }
        if (!feed.placementReason().isEmpty()) {
            publishEvent(feedNotice(feed.placementReason()));
        }
    }

    private long nowNs() {
        return environment.nowNs();
    }

    // ---- queries from the actor

    boolean hasJournalWrites() {
        return !pendingJournalWrites.isEmpty();
    }

    List<JournalWrite> takeJournalWrites() {
        List<JournalWrite> taken = List.copyOf(pendingJournalWrites);
        pendingJournalWrites.clear();
        return taken;
    }

    RunStatus status() {
        return reports.status();
    }

    /**
     * Starts a due rollback, and publishes state changes to the data loader, storage and the parent actor. Called after
     * each input, so it takes constant time if nothing has changed, unless the run waits for missing holders.
     */
    void publishChanges() {
        rollBackIfDoubted();
        if (stateMachine.verdicts().pendingRollback() != null && life.admitsWorkers()) {
            pendingPlan = null;
            rollBack(stateMachine.verdicts().pendingRollback());
            journalVerdict();
        }
        GenerationPlan plan = stateMachine.plan();
        boolean active = stateMachine.phase() == CoordinatorMachine.Phase.FORMING
                || stateMachine.phase() == CoordinatorMachine.Phase.RUNNING;
        if (plan != null && active && servedGeneration != plan.generation().number()) {
            servedGeneration = plan.generation().number();
            slots.forgetEndpoints(Set.copyOf(plan.generation().members()));
            dataStalls.generation(servedGeneration);
            devices.onGeneration(plan);
            storage.onNewGeneration(plan, chapters.current().fingerprint(), slots.peakFlops());

            feed.serve(run, plan, endpoints(plan), reason -> environment.post(() -> onFeedFailed(reason)));
        }
        if (stateMachine.phase() == CoordinatorMachine.Phase.RUNNING) {
            life.onGenerationRuns();
        }
        roster.afterInput();
        reports.afterInput();
    }

    /** A new chapter needs the fingerprint, which a copied folder may lack until its first worker registers. */
    private void rollBackIfDoubted() {
        if (life.admitsWorkers()
                && stateMachine.verdicts().pendingRollback() == null
                && chapters.current().fingerprint() != null) {
            devices.takeDoubt()
                    .ifPresent(doubt -> stateMachine
                            .verdicts()
                            .onDoubt(doubt.rollback(), doubt.wrong(), doubt.lastStep(), doubt.refused(), nowNs()));
        }
    }

    /** Excludes a wrong device without waiting for the new chapter, which may wait for disk space or the mirror. */
    private void journalVerdict() {
        if (assignment.purpose() != RunAssignment.Purpose.REPLAY
                && devices.record().rollback() != null) {
            pendingJournalWrites.add(new JournalWrite(
                    new RunEvent.RollbackDecided(
                            assignment.fence(), chapters.current().number(), devices.record()),
                    stateMachine.verdicts()::excludeBlamedWorkers));
        }
    }

    /** Reports the recorded steps that the run loses by continuing from {@code step}. */
    private void reportRollback(long step) {
        long reachedStep = stateMachine.lastAcceptedStep() < 0 ? durableStep : stateMachine.lastAcceptedStep();
        if (reachedStep > step) {
            publishEvent(RunNotice.of(
                    RunNotice.Type.ROLLBACK,
                    stateMachine.generationNumber(),
                    "",
                    step,
                    ReasonCode.ROLLED_BACK.of(reachedStep, step, reachedStep - step)));
            environment.report(new RunUpdate.ResumedFrom(step, reachedStep - step));
        }
    }

    // ---- inputs

    void onSlots(Set<ActorRef<ToSlot>> present) {

        roster.onSlots(present);
    }

    /**
     * No request is journalled here. The scheduler repeats a stop to the next coordinator, but decides a pause again.
     */
    void onSchedulerCommand(RunCommand command) {
        switch (command) {
            case RunCommand.Scale scale -> roster.onScale(scale);
            case RunCommand.Slots granted -> roster.onGranted(granted);
            case RunCommand.Devices news -> {
                if (!life.hasResult()) {
                    devices.onReport(news.report()).forEach(stateMachine.verdicts()::admit);
                    roster.clearRefusals();
                }
            }
            case RunCommand.Pause _ -> life.onRequest(RunLife.Request.PAUSE);
            case RunCommand.Suspend _ -> requestEnd(RunLife.Request.SUSPEND);
            case RunCommand.Stop stop -> {
                stops.onStop(stop);
                requestEnd(RunLife.Request.STOP);
            }
            case RunCommand.Abandon abandon -> {
                if (!life.hasResult()) {
                    stateMachine.departures().fail(abandon.reason());
                }
            }
            // The launcher stores a change of data, and the driver hears of it through onDataChangePending.
            case RunCommand.ChangeData _ -> {}
        }
    }

    private void requestEnd(RunLife.Request request) {
        life.onRequest(request);
        stopWhenDue();
    }

    private void stopWhenDue() {
        if (stops.leavesWorkers(nowNs())) {
            long step = stateMachine.lastCheckpointStep();
            life.onWorkersLeft();
            end(step, false, new RunUpdate.Stopped(step), Reason.NONE);
        } else {
            stops.stopWhenDue(writesAwaitingSpace > 0, nowNs());
        }
    }

    /**
     * The roster decides about a slot's own messages, except the receipt of a plan. The messages of a slot's worker need
     * a claimed slot, except an offer.
     */
    void onSlotMessage(SlotProtocol.FromSlot message) {
        if (message instanceof SlotProtocol.PlanReceived received) {
            planDelivery.onReceived(received.member(), received.generation());
        } else if (!(message instanceof SlotProtocol.Heard forwarded)) {
            roster.onSlotMessage(message);
        } else if (slots.held(forwarded.slot())) {
            onWorkerMessage(forwarded.slot(), forwarded.message());
        } else if (forwarded.message() instanceof WorkerProtocol.Offered offered) {
            roster.onOfferWithoutClaim(forwarded.slot(), offered.member());
        }
    }

    private void onWorkerMessage(ActorRef<ToSlot> slot, WorkerProtocol.FromWorker message) {
        if (message instanceof WorkerProtocol.Offered offered && offered.run().equals(run)) {
            if (!roster.acceptsKernels(slot, offered)) {
                return;
            }
            startRecoveredRollback(offered.fingerprint());
            if (life.is(RunLife.State.ROLLING_BACK) && !stateMachine.isRegistered(offered.member())) {
                // The worker registers again when its slot is next claimed.
                roster.release(slot, "the run begins a new chapter first");
            } else {
                roster.onOffered(slot, offered, durableStep > 0);
            }
        } else if (message instanceof WorkerProtocol.Refused refused
                && refused.run().equals(run)) {
            roster.refuse(slot, refused.member(), refused.reason());
        } else if (message instanceof WorkerProtocol.Unreached unreached
                && unreached.run().equals(run)
                && unreached.member().equals(slots.memberOf(slot))
                && !stateMachine.changes().isStoppingWithoutTimeout()) {
            roster.excludeUnreachable(slot, unreached.member(), unreached.reason());
        } else if (message instanceof WorkerProtocol.Stopped stopped
                && stopped.run().equals(run)) {
            stateMachine.changes().onStopReport(stopped.member(), stopped.number(), stopped.report(), nowNs());
        } else if (message instanceof WorkerProtocol.Notified notice
                && notice.run().equals(run)) {
            if (notice.notice() instanceof StepNotice.Waited waited) {
                dataStalls.recordWait(waited.generation(), waited.step(), waited.waitNs());
            } else if (notice.notice() instanceof StepNotice.Stable stable) {
                dataStalls.onDecided(stable.generation(), stable.decided());
            }
            stateMachine.onNotice(notice.member(), notice.notice(), nowNs());

        } else if (message instanceof WorkerProtocol.PartReport part
                && part.run().equals(run)
                && servedGeneration > 0) {
            stateMachine.saves().onPart(part, nowNs());
        } else if (message instanceof WorkerProtocol.Answered answered
                && answered.run().equals(run)) {
            storage.recordAnswers(answered.prompt());
        } else if (message instanceof WorkerProtocol.ReplyRequest request && isCurrent(request.session())) {
            replies.onRequest(request, answer -> slot.tell(new SlotProtocol.Deliver(request.member(), answer)));
        } else if (message instanceof WorkerProtocol.Awaiting awaiting
                && awaiting.run().equals(run)) {
            reports.onAwaiting(awaiting);
        }
    }

    /** A superseded coordinator must not serve the generations of its successor, which writes their ledger lines. */
    private boolean isCurrent(WorkerProtocol.ReplySession session) {
        return session.run().equals(run) && stateMachine.takeover().isCurrent(session.generation());
    }

    void onTick() {
        roster.admitJoiners();
        roster.claim();

        stopWhenDue();
        if (life.hasResult()) {
            return;
        }
        if (stateMachine.phase() == CoordinatorMachine.Phase.WAITING && life.admitsWorkers()) {
            switchFingerprintIfAllowed();
        }
        roster.persistentRefusals().ifPresent(this::onAllRefused);
        stateMachine.onTick(nowNs());
        replies.onTick();
        reports.onTick();
        reports.takeWaitEvent().ifPresent(this::publishEvent);
        reports.reportKind(chapters.kind());
        stops.pauseWhenDue(nowNs());
        if (nowNs() - timesShownNs >= TIMES_INTERVAL_NS
                && !stateMachine.balance().times().equals(shownTimes)) {
            timesShownNs = nowNs();
            shownTimes = stateMachine.balance().times();
            storage.showTimes(shownTimes);
        }
    }

    private void onAllRefused(Reason refusals) {
        roster.replaceableKind()
                .ifPresentOrElse(
                        kind -> environment.report(new RunUpdate.Unfit(kind)),
                        () -> failWithoutSaving(ReasonCode.ALL_REFUSED.of(refusals)));
    }

    /**
     * Starts the rollback that the run folder or the journal records, if any, before a worker is admitted.
     *
     * @param fingerprint the chapter's fingerprint, or the first worker's if no remaining checkpoint records it
     */
    private void startRecoveredRollback(Fingerprint fingerprint) {
        stateMachine.takeover().takeRollback().ifPresent(rollback -> {
            chapters.assumeFingerprint(fingerprint);
            rollBack(rollback);
        });
    }

    private void rollBack(PendingRollback rollback) {
        switchChapter(
                "rolling back to a trusted checkpoint",
                () -> storage.rollBack(
                        chapters.current(),
                        rollback.lastGoodStep(),
                        rollback.reason().english()),
                ReasonCode.STEPS_RECOMPUTED.of());
    }

    /** Starts a chapter with the refused workers if {@link ChapterRule} allows it. */
    private void switchFingerprintIfAllowed() {
        if (chapters.mismatchedWorkers().decide(slots.memberCount(), nowNs()) instanceof ChapterRule.Begin begin) {
            switchChapter(
                    "beginning a new chapter",
                    () -> storage.beginChapter(chapters.current(), begin.fingerprint()),
                    begin.reason());
        }
    }

    private void switchChapter(String operation, Supplier<CompletionStage<Chapter>> begin, Reason reason) {
        life.onChapterRequested();
        writeWhenPossible(operation, begin, next -> onChapter(next, reason));
    }

    /** If this write fails, the coordinator restarts. Too many restarts without progress fail the job. */
    private <T> void writeWhenPossible(String operation, Supplier<CompletionStage<T>> write, Consumer<T> input) {
        writesAwaitingSpace++;
        environment.await("waiting for disk space", storage.awaitSpace(), space -> {
            writesAwaitingSpace--;
            if (!life.hasResult()) {
                environment.await(operation, write.get(), input);
            }
        });
    }

    /** Continues the run after storage has switched to a new chapter. Previously refused slots are claimed again. */
    private void onChapter(Chapter next, Reason reason) {
        if (life.hasResult()) {
            return;
        }
        chapters.onBegun(next, () -> {
            life.onChapterBegun();
            devices.onChapter(next.step());
            reportRollback(next.step());
            // A chapter's step is the last one before the chapter.
            durableStep = next.step();
            roster.clearRefusals();
            stateMachine.verdicts().onChapter(next.step(), () -> announceChapter(next, reason));
            roster.claim();
        });
    }

    private void announceChapter(Chapter next, Reason reason) {
        publishEvent(RunNotice.of(
                RunNotice.Type.CHAPTER,
                stateMachine.generationNumber(),
                "",
                next.step(),
                ReasonCode.CHAPTER.of(
                        next.number(), next.step(), Reason.plain(next.differs()).and(reason))));
    }

    private void onRecorded(RunStorage.Outcome outcome) {
        if (outcome instanceof RunStorage.ReplayMismatch differs) {
            Reason mismatch = chapters.explain(Reason.plain(differs.reason()));
            if (!stateMachine.verdicts().onReplayMismatch(mismatch, nowNs())) {
                failWithoutSaving(mismatch);
            }
            return;
        }
        RunProgress progress = ((RunStorage.Durable) outcome).progress();
        chapters.onRecorded();
        durableStep = Math.max(durableStep, progress.step());
        devices.onRecorded(progress.step());
        // Progress ends the scheduler's request for a new chapter, so the new kind of device must be reported first.
        reports.reportKind(chapters.kind());
        reports.onRecorded(progress);
        stateMachine.onRecorded(progress.step(), nowNs());
        journalPlanIfAllowed();
    }

    /**
     * Fails the run unless it has reached its last step, because a data loading error is not transient. The machine first
     * tries to save any newer state, and the run can be resumed once the data is fixed.
     */
    private void onFeedFailed(String reason) {
        if (!life.hasResult()) {
            stateMachine.departures().onFailure(ReasonCode.FEED_FAILED.of(reason), nowNs());
        }
    }

    /**
     * Fails the run because of a corrupt shard, even at its last step. The machine first tries to save any newer
     * state, because the run may not have read the shard. This method starts no rollback. If storage has recorded
     * suspect steps, the next coordinator rolls them back.
     */
    void onShardDamaged(Reason reason) {
        if (!life.hasResult()) {
            stateMachine.departures().onDataDamaged(reason, nowNs());
        }
    }

    /** Records why storage cannot write steps at present. An empty reason means that it can again. */
    void onStorageBlocked(Reason reason) {
        stateMachine.onStorageBlocked(reason);
        journalPlanIfAllowed();
    }

    /** Applies a stored data change as soon as possible. */
    void onDataChangePending() {
        if (!life.hasResult()) {
            stateMachine.onDataChanged(nowNs());
        }
    }

    /** Handles a move of the data loader to another node. Members receive its address with the next generation. */
    void onFeedMoved(Reason reason) {
        if (!life.hasResult()) {
            publishEvent(feedNotice(reason));
            stateMachine.onFeedMoved(reason, nowNs());
        }
    }

    private RunNotice feedNotice(Reason reason) {
        return RunNotice.of(
                RunNotice.Type.FEED,
                stateMachine.generationNumber(),
                "",
                Math.max(0, stateMachine.lastAcceptedStep()),
                reason);
    }

    private void onDataChangeScheduled(DataPlace changePoint, RunStorage.DataChangeSummary effect) {
        pendingDataChanges--;
        dataEvent(RunNotice.Type.DATA_ADDED, changePoint, effect.added());
        dataEvent(RunNotice.Type.DATA_MIXED, changePoint, effect.mixed());
        journalPlanIfAllowed();
    }

    private void dataEvent(RunNotice.Type type, DataPlace changePoint, String description) {
        if (!description.isEmpty()) {
            publishEvent(
                    RunNotice.of(type, changePoint.generation(), "", changePoint.step(), Reason.plain(description)));
        }
    }

    /** Ignores the result, even one without a base, if the state machine no longer waits for it. */
    void onBaseFound(RunStorage.FoundBase found) {
        if (stateMachine.phase() != CoordinatorMachine.Phase.FINDING_BASE) {
            return;
        }
        if (found.base() == null) {
            failWithoutSaving(ReasonCode.CANNOT_RESUME.of(found.reason()));
            return;
        }
        reportRollback(found.base().step());
        stateMachine.changes().onBaseFound(found.base(), found.reason(), nowNs());
    }

    void onStored(long step) {
        stateMachine.saves().onStored(step, nowNs());
    }

    void onPublished(long step) {
        stateMachine.onPublished(step, nowNs());
    }

    void onPublishFailed(long step, Reason reason) {
        stateMachine.saves().onFailed(step, reason, nowNs());
    }

    // ---- effects of the state machine

    @Override
    public void stop(Member member, long number) {
        deliver(member, new WorkerProtocol.Stop(run, number));
    }

    @Override
    public void sendPlan(Member member, GenerationPlan plan) {
        long generation = plan.generation().number();
        switch (planDelivery.next(member, generation, nowNs())) {
            case PLAN -> deliver(member, new WorkerProtocol.Enter(run, plan, endpoints(plan), feed.endpoint()));
            case REMINDER -> tellSlot(member, new SlotProtocol.RepeatPlan(member, generation));
            case NOTHING -> {}
        }
    }

    @Override
    public void acknowledge(Member member, long step) {
        deliver(member, new WorkerProtocol.Recorded(run, step));
    }

    @Override
    public void save(Member member, long generation, long step) {
        deliver(member, new WorkerProtocol.Save(run, generation, step));
    }

    @Override
    public boolean isLocal(Member member) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        return slot != null && slot.path().address().hasLocalScope();
    }

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        storage.part(part, timed);
    }

    @Override
    public void abandonSave(long step) {
        storage.abandonSave(step);
    }

    @Override
    public void confirm(long step) {
        storage.confirm(step);
    }

    @Override
    public void recordValidation(long step, double loss) {
        storage.recordValidation(step, loss);
    }

    private void deliver(Member member, WorkerProtocol.ToWorker message) {
        tellSlot(member, new SlotProtocol.Deliver(member, message));
    }

    private void tellSlot(Member member, ToSlot message) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            slot.tell(message);
        }
    }

    private List<Endpoint> endpoints(GenerationPlan plan) {
        return plan.generation().members().stream().map(slots::endpoint).toList();
    }

    @Override
    public void release(Member member, String reason) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            roster.release(slot, reason);
        }
    }

    @Override
    public void expel(Member member, Reason reason) {
        expel(member, new SlotProtocol.Expel(member, reason));
    }

    @Override
    public void expelIfSilent(Member member, Reason reason) {
        expel(member, new SlotProtocol.ExpelIfSilent(member, reason));
    }

    @Override
    public void excludeFaulty(Member member, Reason reason) {
        roster.excludeFaulty(member, reason);
    }

    private void expel(Member member, ToSlot command) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            slots.expelled(member, nowNs());
            slot.tell(command);
        }
    }

    /**
     * Journals the plan as soon as {@link GenerationChange#mayJournal} allows it. That is normally once the earlier steps
     * are in the ledger, but it may be sooner if the ledger cannot be written.
     */
    @Override
    public void journal(GenerationPlan plan) {
        pendingPlan = plan;
        if (!stateMachine.changes().mayJournal(plan)) {
            storage.flush();
        }
        journalPlanIfAllowed();
    }

    private void journalPlanIfAllowed() {
        if (pendingPlan == null
                || pendingDataChanges > 0
                || !stateMachine.changes().mayJournal(pendingPlan)) {
            return;
        }
        GenerationPlan plan = pendingPlan;
        pendingPlan = null;
        pendingJournalWrites.add(new JournalWrite(
                new RunEvent.GenerationFormed(assignment.fence(), plan, feed.endpoint()), () -> {
                    LOG.info(
                            "run {} generation {}: {} from step {}, {}",
                            run,
                            plan.generation().number(),
                            plan.generation().members(),
                            plan.base().step(),
                            plan.reason());
                    stateMachine.changes().onJournaled(plan.generation().number(), nowNs());
                }));
    }

    @Override
    public void persistDataChangePoint(DataPlace changePoint) {
        pendingDataChanges++;
        writeWhenPossible(
                "applying the data change",
                () -> storage.scheduleDataChanges(changePoint),
                effect -> onDataChangeScheduled(changePoint, effect));
    }

    @Override
    public void storeAudits(AuditRecord record) {
        devices.onAudits(record);
    }

    @Override
    public void onFinding(WorkerId worker, Reason reason) {
        devices.onFinding(worker, reason);
    }

    @Override
    public void onCleanAudit(long step) {
        devices.onCleanAudit(stateMachine.plan().generation().members(), step);
    }

    @Override
    public void findBase() {
        environment.await("looking for a checkpoint", storage.findBase(chapters.current()), this::onBaseFound);
    }

    @Override
    public void record(List<StableStep> stableSteps) {
        stableSteps.forEach(step -> devices.onSubmitted(step.step()));
        environment.await(
                "recording steps",
                storage.record(stableSteps.stream().map(dataStalls::record).toList()),
                this::onRecorded);
    }

    @Override
    public void publishEvent(RunNotice original) {
        RunNotice notice = original.cause().is(ReasonCode.WORKING) ? reports.explainLongWork(original) : original;
        LOG.info(
                "run {} {} generation {} step {} {}: {}",
                run,
                notice.type(),
                notice.generation(),
                notice.step(),
                notice.worker(),
                notice.reason());
        storage.event(notice);
        if (notice.type() == RunNotice.Type.DISPUTED) {
            devices.onDispute(notice.cause());
        }
    }

    @Override
    public void ended(long step, boolean completed) {
        end(
                step,
                completed,
                completed
                        ? new RunUpdate.Finished(step, stateMachine.departures().caveat())
                        : new RunUpdate.Stopped(step, stateMachine.departures().haltValidation()),
                Reason.NONE);
    }

    @Override
    public void failed(Reason reason) {
        long step = Math.max(0, durableStep);
        end(step, false, new RunUpdate.Failed(step, reason), reason);
    }

    /**
     * Fails the run without another checkpoint, because the workers' state is absent, suspect or already saved. The
     * state machine keeps its phase.
     */
    private void failWithoutSaving(Reason reason) {
        publishEvent(new RunNotice(
                RunNotice.Type.FAILED,
                stateMachine.generationNumber(),
                "",
                Math.max(0, stateMachine.lastAcceptedStep()),
                reason,
                Double.NaN));
        failed(reason);
    }

    private void end(long step, boolean completed, RunUpdate update, Reason failure) {
        if (life.hasResult()) {
            return;
        }
        reports.reportKind(chapters.kind());
        life.onResult(update);
        if (life.releasesWorkers()) {
            devices.onEnd(step);
        }
        pendingJournalWrites.add(
                new JournalWrite(new RunEvent.Ended(assignment.fence(), step, completed, failure.english()), () -> {}));
        if (life.releasesWorkers()) {
            roster.releaseAll(failure.isEmpty() ? "the run has ended" : "the run failed: " + failure.english());
        }
    }
}
