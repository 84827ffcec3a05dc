package org.steelworks.core.run;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.slf4j.Logger;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.RunId;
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
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;

/**
 * Drives a run's {@link CoordinatorMachine}: passes inputs to it and carries out its effects. Effects that must wait
 * for a journal write are collected as {@link JournalWrite}s. Confined to the coordinator's thread.
 */
final class RunDriver implements CoordinatorPort {
    /**
     * How long after start-up a stop waits for the running generation's workers to register, so that their newest state
     * is saved.
     */
    private static final long STOP_GRACE_NS = 5_000_000_000L;
    /** The longer wait while steps are unsaved. Nodes need some time to rejoin a restarted control node. */
    private static final long RETURN_GRACE_NS = 30_000_000_000L;

    /** The shorter grace period on node shutdown. The node's own workers either register at once or have no state. */
    private static final long SUSPEND_GRACE_NS = 1_500_000_000L;
    /** The delay before a lack of workers is reported, since forming a generation briefly passes through that state. */
    private static final long WAITING_REPORT_DELAY_NS = 2_000_000_000L;

    private static final long TIMES_INTERVAL_NS = 2_000_000_000L;

    /** An event to journal, and the action to run once it is durable. */
    record JournalWrite(RunEvent event, Runnable onDurable) {}

    private final RunAssignment assignment;
    private final RunId run;
    private final RunStorage ports;
    private final RunFeed feed;
    private final ActorRef<RunUpdate> parent;
    private final ActorContext<RunCoordinator.Command> context;
    private final Logger log;
    private final CoordinatorMachine stateMachine;
    private final SlotTable slots = new SlotTable();
    private final PlanDelivery planDelivery = new PlanDelivery();
    private final List<JournalWrite> pendingJournalWrites = new ArrayList<>();
    private final DataStallMonitor dataStalls = new DataStallMonitor(this::publishEvent);
    private final long startNs;
    private final Chapters chapters;
    private final AutomaticExclusions exclusions;
    private final WorkerRoster roster;

    private AuditRecord audits = AuditRecord.EMPTY;
    private GenerationPlan pendingPlan;
    private int pendingDataChanges;
    private long durableStep;
    private long servedGeneration;
    private long timesShownNs = nowNs();
    private List<WorkerTime> shownTimes = List.of();
    private boolean stopRequested;
    private boolean stopPending;
    private boolean suspending;
    private boolean pausing;
    private RunUpdate.Limits reportedLimits = RunUpdate.Limits.NONE;
    private long withoutWorkersSinceNs = -1;
    private Reason shardCorruption = Reason.NONE;
    private Reason reportedWaitReason = Reason.NONE;
    private RunUpdate result;
    private RunUpdate.Regrouped reportedMembership;
    private long reportedMembershipChanges;
    /** What the run's slots were waiting for at the last tick. */
    private Reason slotWaitReason = Reason.NONE;

    RunDriver(
            RunAssignment assignment,
            RunState state,
            RunStorage.History history,
            RunStorage ports,
            RunFeed feed,
            ActorRef<RunUpdate> parent,
            ActorRef<SlotProtocol.FromSlot> inbox,
            ActorContext<RunCoordinator.Command> context) {
        this.assignment = assignment;
        this.run = assignment.setup().run();
        this.ports = ports;
        this.feed = feed;
        this.parent = parent;
        this.context = context;
        this.log = context.getLog();
        this.startNs = nowNs();
        this.chapters = new Chapters(assignment, state.chapter(), history, ports, context, pendingJournalWrites::add);
        this.durableStep = history.lastRecordedStep();
        this.stateMachine =
                new CoordinatorMachine(assignment.plan(), this, history.lastRecordedStep(), history.published());
        this.exclusions = new AutomaticExclusions(assignment.setup().objective(), assignment.excludesFaulty());
        this.roster =
                new WorkerRoster(assignment, slots, exclusions, stateMachine, chapters, inbox, this::publishEvent, log);
        this.stopRequested = state.stopRequested();
        if (state.plan() != null) {
            boolean feedMoved = state.feed() != null && !state.feed().equals(feed.endpoint());
            stateMachine.takeover().recover(state.plan(), state.stopRequested(), feedMoved);
        }
        stateMachine.takeover().data(history.data(), history.hasPendingDataChanges());
        stateMachine.takeover().audits(history.audits());
        if (history.validationMissing()) {
            stateMachine.takeover().markValidationMissing(history.lastRecordedStep());
        }
        this.stopPending = state.stopRequested();
        if (history.lastRecordedStep() > 0) {
            parent.tell(new RunUpdate.ResumedFrom(history.lastRecordedStep(), 0));
        }
        if (!feed.placementReason().isEmpty()) {
            publishEvent(feedNotice(feed.placementReason()));
        }
    }

    private static long nowNs() {
        return System.nanoTime();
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

    /** Returns the final update for the parent, or null until the run ends. */
    RunUpdate result() {
        return result;
    }

    RunStatus status() {
        GenerationPlan plan = stateMachine.plan();
        return new RunStatus(
                run,
                stateMachine.phase(),
                stateMachine.generationNumber(),
                plan == null ? List.of() : plan.generation().members(),
                slots.heldCount(),
                Math.max(0, stateMachine.lastAcceptedStep()),
                assignment.setup().train().device().key(),
                !reportedWaitReason.isEmpty()
                        ? reportedWaitReason.english()
                        : plan == null ? "waiting for workers" : plan.reason());
    }

    /**
     * Publishes state changes to the data loader, storage and the parent actor. Called after each input, so it takes
     * constant time if nothing has changed.
     */
    void publishChanges() {
        if (stateMachine.pendingRollback() != null && maySwitchChapter()) {
            pendingPlan = null;
            chapters.rollBack(stateMachine.pendingRollback());
            journalVerdict();
        }
        GenerationPlan plan = stateMachine.plan();
        boolean active = stateMachine.phase() == CoordinatorMachine.Phase.FORMING
                || stateMachine.phase() == CoordinatorMachine.Phase.RUNNING;
        if (plan != null && active && servedGeneration != plan.generation().number()) {
            servedGeneration = plan.generation().number();
            slots.forgetEndpoints(Set.copyOf(plan.generation().members()));
            dataStalls.generation(servedGeneration);
            ports.onNewGeneration(plan, chapters.current().fingerprint(), slots.peakFlops());
            ActorRef<RunCoordinator.Command> self = context.getSelf();
            feed.serve(run, plan, endpoints(plan), reason -> self.tell(new RunCoordinator.FeedFailed(reason)));
        }
        reportWaiting();
        reportMembership();
    }

    /** The new chapter may have to wait for disk space or for the mirror. A wrong device is excluded before that. */
    private void journalVerdict() {
        if (assignment.plan().audit().enabled() && audits.rollback() != null) {
            pendingJournalWrites.add(new JournalWrite(
                    new RunEvent.RollbackDecided(
                            assignment.fence(), chapters.current().number(), audits),
                    stateMachine::excludeBlamedWorkers));
        }
    }

    private void reportMembership() {
        GenerationPlan plan = stateMachine.plan();
        long generation = plan == null ? 0 : plan.generation().number();
        if (reportedMembership != null
                && reportedMembership.generation() == generation
                && reportedMembershipChanges == stateMachine.membershipChanges()) {
            return;
        }
        reportedMembershipChanges = stateMachine.membershipChanges();
        List<String> members = plan == null
                ? List.of()
                : plan.generation().members().stream()
                        .filter(stateMachine::isRegistered)
                        .map(member -> member.worker().toString())
                        .toList();
        RunUpdate.Regrouped membership = new RunUpdate.Regrouped(
                generation, members, assignment.setup().train().device().key());
        if (result == null && !membership.equals(reportedMembership)) {
            reportedMembership = membership;
            parent.tell(membership);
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
            parent.tell(new RunUpdate.ResumedFrom(step, reachedStep - step));
        }
    }

    private int requiredWorkers() {
        return stateMachine.plan() == null
                ? Math.min(assignment.plan().minWorkers(), assignment.plan().leaves())
                : 1;
    }

    private void reportWaiting() {
        long now = nowNs();
        if (result != null || stateMachine.phase() != CoordinatorMachine.Phase.WAITING) {
            withoutWorkersSinceNs = -1;
        } else if (withoutWorkersSinceNs < 0) {
            withoutWorkersSinceNs = now;
        }
        boolean lacksWorkers = withoutWorkersSinceNs >= 0 && now - withoutWorkersSinceNs >= WAITING_REPORT_DELAY_NS;
        Reason reason = stateMachine.blockedReason();
        if (reason.isEmpty() && lacksWorkers) {
            reason = slotWaitReason;
        }
        if (!reason.equals(reportedWaitReason)) {
            reportedWaitReason = reason;
            parent.tell(new RunUpdate.Waiting(reason));
        }
    }

    // ---- inputs

    void onSlots(Set<ActorRef<ToSlot>> present) {
        exclusions.onAvailable(present);
        roster.onSlots(present);
    }

    void onFaultySlots(Set<ActorRef<ToSlot>> faulty) {
        exclusions.onExcluded(faulty).forEach(stateMachine::onExcluded);
    }

    void onScale(RunCommand.Scale scale) {
        roster.onScale(scale);
    }

    /** Not journalled, because the next scheduler decides again whether the run must pause. */
    void onPause() {
        pausing = true;
    }

    void onSlotMessage(SlotProtocol.FromSlot message) {
        if (message instanceof SlotProtocol.PlanReceived received) {
            planDelivery.onReceived(received.member(), received.generation());
        } else if (!(message instanceof SlotProtocol.Heard forwarded)) {
            roster.onSlotMessage(message);
        } else if (slots.held(forwarded.slot())) {
            onWorkerMessage(forwarded.slot(), forwarded.message());
        }
    }

    private void onWorkerMessage(ActorRef<ToSlot> slot, WorkerProtocol.FromWorker message) {
        if (message instanceof WorkerProtocol.Offered offered && offered.run().equals(run)) {
            if (!roster.acceptsKernels(slot, offered)) {
                return;
            }
            chapters.startPendingRollback(offered.fingerprint());
            if (chapters.isSwitching() && !stateMachine.isRegistered(offered.member())) {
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
                && !stateMachine.isStoppingWithoutTimeout()) {
            roster.excludeUnreachable(slot, unreached.member(), unreached.reason());
        } else if (message instanceof WorkerProtocol.Stopped stopped
                && stopped.run().equals(run)) {
            stateMachine.onStopReport(stopped.member(), stopped.number(), stopped.report(), nowNs());
        } else if (message instanceof WorkerProtocol.Notified notice
                && notice.run().equals(run)) {
            if (notice.notice() instanceof StepNotice.Waited waited) {
                dataStalls.recordWait(waited.generation(), waited.step(), waited.waitNs());
            }
            stateMachine.onNotice(notice.member(), notice.notice(), nowNs());

        } else if (message instanceof WorkerProtocol.PartReport part
                && part.run().equals(run)
                && servedGeneration > 0) {
            stateMachine.saves().onPart(part, nowNs());
        } else if (message instanceof WorkerProtocol.Answered answered
                && answered.run().equals(run)) {
            ports.recordAnswers(answered.prompt());
        }
    }

    void onStop() {
        if (stopRequested || result != null) {
            return;
        }
        stopRequested = true;
        pendingJournalWrites.add(new JournalWrite(new RunEvent.StopRequested(assignment.fence()), () -> {
            stopPending = true;
            stopWhenDue();
        }));
    }

    /** Handles node shutdown. It is not journalled, so the next coordinator resumes the run. */
    void onSuspend() {
        if (!stopRequested && !suspending && result == null) {
            suspending = true;
            stopPending = true;
            stopWhenDue();
        }
    }

    /**
     * Applies a pending stop, unless the workers of a recovered plan may still be about to register with newer state.
     */
    private void stopWhenDue() {
        if (!stopPending
                || chapters.isSwitching()
                || (stopRequested ? awaitsUnsavedSteps() : isInGracePeriod(SUSPEND_GRACE_NS))) {
            return;
        }
        stopPending = false;
        if (stopRequested) {
            stateMachine.onStopRequested(nowNs());
        } else {
            stateMachine.onSuspended(nowNs());
        }
    }

    void onTick() {
        roster.admitJoiners();
        roster.claim();
        exclusions.resend(nowNs());
        stopWhenDue();
        if (stateMachine.phase() == CoordinatorMachine.Phase.WAITING && maySwitchChapter()) {
            chapters.switchFingerprintIfAllowed(slots.memberCount(), nowNs());
        }
        roster.persistentRefusals().ifPresent(refusals -> failWithoutSaving(ReasonCode.ALL_REFUSED.of(refusals)));
        stateMachine.onTick(nowNs());
        if (stateMachine.phase() == CoordinatorMachine.Phase.WAITING) {
            slotWaitReason = slots.waitReason(requiredWorkers());
        }
        reportLimits();
        pauseWhenDue();
        if (nowNs() - timesShownNs >= TIMES_INTERVAL_NS
                && !stateMachine.balance().times().equals(shownTimes)) {
            timesShownNs = nowNs();
            shownTimes = stateMachine.balance().times();
            ports.showTimes(shownTimes);
        }
    }

    private void reportLimits() {
        RunUpdate.Limits limits =
                new RunUpdate.Limits(Math.max(requiredWorkers(), slots.usableCount()), stateMachine.canSave());
        if (result == null && !limits.equals(reportedLimits)) {
            reportedLimits = limits;
            parent.tell(limits);
        }
    }

    /** Repeats the request, because a rollback or a drain may come first. */
    private void pauseWhenDue() {
        pausing &= reportedLimits.canSave();
        if (pausing && maySwitchChapter() && !awaitsUnsavedSteps()) {
            stateMachine.onPauseRequested(nowNs());
        }
    }

    private boolean awaitsUnsavedSteps() {
        return isInGracePeriod(STOP_GRACE_NS)
                || (isInGracePeriod(RETURN_GRACE_NS)
                        && !stateMachine.possibleHolders().isEmpty());
    }

    private boolean isInGracePeriod(long graceNs) {
        return stateMachine.phase() == CoordinatorMachine.Phase.WAITING
                && stateMachine.plan() != null
                && nowNs() - startNs < graceNs;
    }

    private boolean maySwitchChapter() {
        return result == null && !chapters.isSwitching();
    }

    /** Continues the run after storage has switched to a new chapter. Previously refused slots are claimed again. */
    void onChapter(Chapter next, Reason reason) {
        if (result != null) {
            return;
        }
        chapters.onBegun(next, () -> {
            reportRollback(next.step());
            durableStep = next.step();
            roster.clearRefusals();
            stateMachine.onChapter(next.step());
            publishEvent(RunNotice.of(
                    RunNotice.Type.CHAPTER,
                    stateMachine.generationNumber(),
                    "",
                    next.step(),
                    ReasonCode.CHAPTER.of(
                            next.number(),
                            next.step(),
                            Reason.plain(next.differs()).and(reason))));
            roster.claim();
        });
    }

    void onRecorded(RunStorage.Outcome outcome) {
        if (outcome instanceof RunStorage.ReplayMismatch differs) {
            if (!stateMachine.onReplayMismatch(Reason.plain(differs.reason()), nowNs())) {
                failWithoutSaving(Reason.plain(differs.reason()));
            }
            return;
        }
        RunProgress progress = ((RunStorage.Durable) outcome).progress();
        chapters.mismatchedWorkers().clearRequest();
        durableStep = Math.max(durableStep, progress.step());
        parent.tell(new RunUpdate.Progress(
                progress.step(),
                assignment.plan().lastStep(),
                progress.loss(),
                progress.tokensPerSecond(),
                progress.generation(),
                progress.workers(),
                progress.leading()));
        stateMachine.onRecorded(progress.step(), nowNs());
        journalWhenRecorded();
    }

    /**
     * Saves a checkpoint and fails the run, because a data loading error is not transient. The run can be resumed once
     * the data is fixed.
     */
    void onFeedFailed(String reason) {
        if (result == null) {
            stateMachine.onFailure(ReasonCode.FEED_FAILED.of(reason), nowNs());
        }
    }

    /**
     * Fails the run because of a corrupt shard, even at its last step. A checkpoint is saved first, because the run may
     * not have read the shard. Storage determines that later.
     */
    void onShardDamaged(Reason reason) {
        if (result == null) {
            shardCorruption = reason;
            stateMachine.onFailure(reason, nowNs());
        }
    }

    /** Records why storage cannot write steps at present. An empty reason means that it can again. */
    void onStorageBlocked(Reason reason) {
        stateMachine.onStorageBlocked(reason);
        journalWhenRecorded();
    }

    /** Applies a stored data change as soon as possible. */
    void onDataChangePending() {
        if (result == null) {
            stateMachine.onDataChanged(nowNs());
        }
    }

    /** Handles a move of the data loader to another node. Members receive its address with the next generation. */
    void onFeedMoved(Reason reason) {
        if (result == null) {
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

    void onDataChangeScheduled(DataPlace changePoint, RunStorage.DataChangeSummary effect) {
        pendingDataChanges--;
        dataEvent(RunNotice.Type.DATA_ADDED, changePoint, effect.added());
        dataEvent(RunNotice.Type.DATA_MIXED, changePoint, effect.mixed());
        journalWhenRecorded();
    }

    private void dataEvent(RunNotice.Type type, DataPlace changePoint, String description) {
        if (!description.isEmpty()) {
            publishEvent(
                    RunNotice.of(type, changePoint.generation(), "", changePoint.step(), Reason.plain(description)));
        }
    }

    void onBaseFound(RunStorage.FoundBase found) {
        if (found.base() == null) {
            failWithoutSaving(ReasonCode.CANNOT_RESUME.of(found.reason()));
            return;
        }
        if (stateMachine.phase() == CoordinatorMachine.Phase.FINDING_BASE) {
            reportRollback(found.base().step());
        }
        stateMachine.onBaseFound(found.base(), found.reason(), nowNs());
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
        ports.part(part, timed);
    }

    @Override
    public void abandonSave(long step) {
        ports.abandonSave(step);
    }

    @Override
    public void recordValidation(long step, double loss) {
        ports.recordValidation(step, loss);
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

    /** Journals the plan as soon as {@link CoordinatorMachine#mayJournal} allows it. */
    @Override
    public void journal(GenerationPlan plan) {
        pendingPlan = plan;
        if (!stateMachine.mayJournal(plan)) {
            ports.flush();
        }
        journalWhenRecorded();
    }

    private void journalWhenRecorded() {
        if (pendingPlan == null || pendingDataChanges > 0 || !stateMachine.mayJournal(pendingPlan)) {
            return;
        }
        GenerationPlan plan = pendingPlan;
        pendingPlan = null;
        pendingJournalWrites.add(
                new JournalWrite(new RunEvent.GenerationFormed(assignment.fence(), plan, feed.endpoint()), () -> {
                    log.info(
                            "run {} generation {}: {} from step {}, {}",
                            run,
                            plan.generation().number(),
                            plan.generation().members(),
                            plan.base().step(),
                            plan.reason());
                    stateMachine.onJournaled(plan.generation().number(), nowNs());
                }));
    }

    @Override
    public void persistDataChangePoint(DataPlace changePoint) {
        pendingDataChanges++;
        context.pipeToSelf(
                ports.scheduleDataChanges(changePoint),
                (effect, failure) -> failure == null
                        ? new RunCoordinator.DataChangeScheduled(changePoint, effect)
                        : new RunCoordinator.StorageFailed("applying the data change", failure));
    }

    @Override
    public void storeAudits(AuditRecord record) {
        audits = record;
        ports.storeAudits(record);
    }

    @Override
    public void findBase() {
        context.pipeToSelf(
                ports.findBase(chapters.current()),
                (found, failure) -> failure == null
                        ? new RunCoordinator.BaseFound(found)
                        : new RunCoordinator.StorageFailed("looking for a checkpoint", failure));
    }

    @Override
    public void record(List<StableStep> stableSteps) {
        context.pipeToSelf(
                ports.record(stableSteps.stream().map(dataStalls::record).toList()),
                (outcome, failure) -> failure == null
                        ? new RunCoordinator.Recorded(outcome)
                        : new RunCoordinator.StorageFailed("recording steps", failure));
    }

    @Override
    public void publishEvent(RunNotice notice) {
        log.info(
                "run {} {} generation {} step {} {}: {}",
                run,
                notice.type(),
                notice.generation(),
                notice.step(),
                notice.worker(),
                notice.reason());
        ports.event(notice);
    }

    @Override
    public void ended(long step, boolean completed) {
        if (!shardCorruption.isEmpty()) {
            failWithoutSaving(shardCorruption);
            return;
        }
        end(
                step,
                completed,
                completed ? new RunUpdate.Finished(step, stateMachine.caveat()) : new RunUpdate.Stopped(step),
                Reason.NONE);
    }

    @Override
    public void failed(Reason reason) {
        long step = Math.max(0, durableStep);
        end(step, false, new RunUpdate.Failed(step, reason), reason);
    }

    /** Fails the run without a checkpoint, because the workers' state is absent or suspect. */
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
        if (result != null) {
            return;
        }
        result = update;
        pendingJournalWrites.add(
                new JournalWrite(new RunEvent.Ended(assignment.fence(), step, completed, failure.english()), () -> {}));
        roster.close(failure.isEmpty() ? "the run has ended" : "the run failed: " + failure.english());
    }
}
