package org.steelworks.core.run;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.slf4j.Logger;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.CoordinatorPort;
import org.steelworks.core.run.machine.Doubt;
import org.steelworks.core.run.machine.RunNotice;

/**
 * One life of a run's coordinator: hands inputs to the {@link CoordinatorMachine} and does what it causes. What must be
 * durable first is collected as {@link Step}s. Owned by the coordinator's thread.
 */
final class RunDriver implements CoordinatorPort {
    /** A stop waits so long for the workers of the running generation, whose newest state is then saved. */
    private static final long STOP_GRACE_NS = 5_000_000_000L;
    /** The same where the node ends: its own workers offer themselves at once or have no state. */
    private static final long SUSPEND_GRACE_NS = 1_500_000_000L;
    /** If every slot refuses for so long, the run fails instead of waiting for others. */
    private static final long REFUSED_NS = 5_000_000_000L;

    /** A run without workers says so after so long: forming a generation passes through that state. */
    private static final long WAITING_TOLD_NS = 2_000_000_000L;

    /** An event to be journalled, and what follows once it is durable. */
    record Step(RunEvent event, Runnable then) {}

    private final RunAssignment assignment;
    private final RunId run;
    private final RunPorts ports;
    private final RunFeed feed;
    private final ActorRef<RunUpdate> parent;
    private final ActorRef<SlotProtocol.FromSlot> inbox;
    private final ActorContext<RunCoordinator.Command> context;
    private final Logger log;
    private final CoordinatorMachine machine;
    private final SlotTable slots = new SlotTable();
    private final List<Step> steps = new ArrayList<>();
    private final long startNs;
    private final Strangers strangers;
    private Chapter chapter;
    /** Whether the files are beginning another chapter: until then nobody joins. */
    private boolean turning;

    private int limit;
    private GenerationPlan journalNext;
    private int placing;
    private long handedOver;
    private long durable;
    private long servedNumber;
    private boolean stopAsked;
    private boolean stopWaits;
    private boolean suspends;
    private long refusedNs = -1;
    private long withoutWorkersNs = -1;
    private Reason filesWait = Reason.NONE;
    private Reason waitingTold = Reason.NONE;
    private RunUpdate result;
    private RunUpdate.Regrouped groupTold;

    RunDriver(
            RunAssignment assignment,
            RunState state,
            RunPorts.History history,
            RunPorts ports,
            RunFeed feed,
            ActorRef<RunUpdate> parent,
            ActorRef<SlotProtocol.FromSlot> inbox,
            ActorContext<RunCoordinator.Command> context) {
        this.assignment = assignment;
        this.run = assignment.setup().run();
        this.ports = ports;
        this.feed = feed;
        this.parent = parent;
        this.inbox = inbox;
        this.context = context;
        this.log = context.getLog();
        this.startNs = nowNs();
        this.strangers = new Strangers(assignment);
        this.chapter = ofFolder(state.chapter(), history.chapter());
        this.limit = bounded(assignment.workers());
        this.handedOver = history.recorded();
        this.durable = history.recorded();
        this.machine = new CoordinatorMachine(assignment.plan(), this, history.recorded(), history.published());
        this.stopAsked = state.stopRequested();
        if (state.plan() != null) {
            boolean feedMoved = state.feed() != null && !state.feed().equals(feed.endpoint());
            machine.takeover().recover(state.plan(), state.stopRequested(), feedMoved);
        }
        machine.takeover().data(history.data(), history.dataWait());
        if (history.validationMissing()) {
            machine.takeover().validationMissing(history.recorded());
        }
        this.stopWaits = state.stopRequested();
        if (history.recorded() > 0) {
            parent.tell(new RunUpdate.Continues(history.recorded(), 0));
        }
        if (!feed.reason().isEmpty()) {
            event(fed(feed.reason()));
        }
    }

    /** The folder decides, for it may come from elsewhere; the journal knows the fingerprint before there is a checkpoint. */
    private Chapter ofFolder(Chapter journalled, Chapter found) {
        boolean same = journalled.number() == found.number() && journalled.step() == found.step();
        Chapter known = found.fingerprint() == null && same ? journalled : found;
        if (known.fingerprint() != null && !known.equals(journalled)) {
            steps.add(new Step(begun(known), () -> {}));
        }
        return known;
    }

    private RunEvent begun(Chapter known) {
        return known.number() == 1
                ? new RunEvent.FingerprintTaken(assignment.fence(), known.fingerprint())
                : new RunEvent.ChapterBegun(assignment.fence(), known);
    }

    private int bounded(int workers) {
        return Math.max(1, Math.min(workers, assignment.plan().leaves()));
    }

    private static long nowNs() {
        return System.nanoTime();
    }

    // ---- what the actor asks

    boolean hasSteps() {
        return !steps.isEmpty();
    }

    List<Step> takeSteps() {
        List<Step> taken = List.copyOf(steps);
        steps.clear();
        return taken;
    }

    /** What the parent is to hear at the end. */
    RunUpdate result() {
        return result;
    }

    RunStatus status() {
        GenerationPlan plan = machine.plan();
        return new RunStatus(
                run,
                machine.phase(),
                machine.number(),
                plan == null ? List.of() : plan.generation().members(),
                slots.heldCount(),
                Math.max(0, machine.accepted()),
                assignment.setup().train().device().key(),
                !waitingTold.isEmpty() ? waitingTold.english() : plan == null ? "waiting for workers" : plan.reason());
    }

    /** After each input: tells feed, files and watchers what is new. */
    void settle() {
        GenerationPlan plan = machine.plan();
        boolean inForce = machine.phase() == CoordinatorMachine.Phase.FORMING
                || machine.phase() == CoordinatorMachine.Phase.RUNNING;
        if (plan != null && inForce && servedNumber != plan.generation().number()) {
            servedNumber = plan.generation().number();
            ports.generation(plan, chapter.fingerprint(), slots.peakFlops());
            ActorRef<RunCoordinator.Command> self = context.getSelf();
            feed.serve(run, plan, endpoints(plan), reason -> self.tell(new RunCoordinator.FeedFailed(reason)));
        }
        tellWaiting();
        tellGroup();
    }

    private void tellGroup() {
        GenerationPlan plan = machine.plan();
        List<String> members = plan == null
                ? List.of()
                : plan.generation().members().stream()
                        .filter(machine::isRegistered)
                        .map(member -> member.worker().toString())
                        .toList();
        RunUpdate.Regrouped now = new RunUpdate.Regrouped(
                plan == null ? 0 : plan.generation().number(),
                members,
                assignment.setup().train().device().key());
        if (result == null && !now.equals(groupTold)) {
            groupTold = now;
            parent.tell(now);
        }
    }

    /** Reports the recorded steps that the run loses by continuing from {@code step}. */
    private void rollBackTo(long step) {
        long reached = machine.accepted() < 0 ? durable : machine.accepted();
        if (reached > step) {
            event(RunNotice.of(
                    RunNotice.Type.ROLLBACK,
                    machine.number(),
                    "",
                    step,
                    ReasonCode.ROLLED_BACK.of(reached, step, reached - step)));
            parent.tell(new RunUpdate.Continues(step, reached - step));
        }
    }

    private int needed() {
        return machine.plan() == null
                ? Math.min(assignment.plan().minWorkers(), assignment.plan().leaves())
                : 1;
    }

    private void tellWaiting() {
        long now = nowNs();
        if (result != null || machine.phase() != CoordinatorMachine.Phase.WAITING) {
            withoutWorkersNs = -1;
        } else if (withoutWorkersNs < 0) {
            withoutWorkersNs = now;
        }
        boolean alone = withoutWorkersNs >= 0 && now - withoutWorkersNs >= WAITING_TOLD_NS;
        Reason why = !filesWait.isEmpty() ? filesWait : machine.trouble();
        if (why.isEmpty() && alone) {
            why = slots.waitingFor(needed());
        }
        if (!why.equals(waitingTold)) {
            waitingTold = why;
            parent.tell(new RunUpdate.Waiting(why));
        }
    }

    // ---- inputs

    void onSlots(Set<ActorRef<ToSlot>> present) {
        for (Member member : slots.listed(present)) {
            machine.onMissing(member, ReasonCode.SLOT_GONE.of(), nowNs());
        }
        strangers.listed(present);
        claim();
    }

    void onScale(int workers) {
        int next = bounded(workers);
        if (next != limit) {
            log.info("run {} goes on with up to {} workers instead of {}", run, next, limit);
            limit = next;
            claim();
        }
    }

    private void claim() {
        if (result != null || turning) {
            return;
        }
        long now = nowNs();
        Set<WorkerId> holders = machine.possibleHolders();
        // a slot names its worker only when it is claimed, so any of them may be a missing holder's
        boolean searching = !holders.isEmpty() && machine.phase() == CoordinatorMachine.Phase.WAITING;
        for (ActorRef<ToSlot> slot : slots.toClaim(searching ? Integer.MAX_VALUE : limit, now)) {
            slot.tell(new SlotProtocol.Claim(assignment.setup(), inbox));
        }
        for (ActorRef<ToSlot> slot : slots.surplus(limit, holders, now)) {
            Member member = slots.memberOf(slot);
            letGo(slot, "the run goes on with fewer workers");
            if (member != null) {
                machine.onExited(member, ReasonCode.SCALED_DOWN.of(), now);
            }
        }
    }

    private void letGo(ActorRef<ToSlot> slot, String why) {
        slots.rests(slot, nowNs());
        slot.tell(new SlotProtocol.Release(run, why));
    }

    void onTold(SlotProtocol.FromSlot message) {
        if (message instanceof SlotProtocol.Claimed claimed) {
            if (!slots.claimed(claimed.slot(), claimed.worker(), nowNs())) {
                log.debug("slot {} answered but is not listed", claimed.worker());
            }
        } else if (message instanceof SlotProtocol.Busy busy) {
            onBusy(busy);
        } else if (message instanceof SlotProtocol.Leaving leaving) {
            Member member = slots.memberOf(leaving.slot());
            if (member != null && machine.isRegistered(member)) {
                machine.onLeaving(member, nowNs());
            } else {
                leaving.slot()
                        .tell(new SlotProtocol.Release(
                                run, ReasonCode.SLOT_GONE.of().english()));
            }
        } else if (message instanceof SlotProtocol.Exited exited) {
            slots.exited(exited.member(), nowNs());
            if (exited.crashed()) {
                machine.onCrashed(exited.member(), exited.reason(), nowNs());
            } else {
                machine.onExited(exited.member(), exited.reason(), nowNs());
            }
        } else if (message instanceof SlotProtocol.Heard heard && slots.held(heard.slot())) {
            onHeard(heard.slot(), heard.message());
        }
    }

    private void onBusy(SlotProtocol.Busy busy) {
        Member member = slots.memberOf(busy.slot());
        slots.rests(busy.slot(), nowNs());
        if (member != null) {
            machine.onExited(member, ReasonCode.SLOT_TAKEN.of(busy.run()), nowNs());
        }
    }

    private void onHeard(ActorRef<ToSlot> slot, WorkerProtocol.FromWorker message) {
        if (message instanceof WorkerProtocol.Offered offered && offered.run().equals(run)) {
            onOffered(slot, offered);
        } else if (message instanceof WorkerProtocol.Refused refused
                && refused.run().equals(run)) {
            refuse(slot, refused.member(), refused.reason());
        } else if (message instanceof WorkerProtocol.Unreached unreached
                && unreached.run().equals(run)
                && unreached.member().equals(slots.memberOf(slot))
                && !machine.stopsInTime()) {
            keepOut(slot, unreached.member(), unreached.reason());
        } else if (message instanceof WorkerProtocol.Stopped stopped
                && stopped.run().equals(run)) {
            machine.onStopReport(stopped.member(), stopped.number(), stopped.report(), nowNs());
        } else if (message instanceof WorkerProtocol.Notified notice
                && notice.run().equals(run)) {
            machine.onNotice(notice.member(), notice.notice(), nowNs());
            goBackWhenInDoubt();
        } else if (message instanceof WorkerProtocol.PartReport part
                && part.run().equals(run)
                && servedNumber > 0) {
            machine.saves().onPart(part, nowNs());
        } else if (message instanceof WorkerProtocol.Answered answered
                && answered.run().equals(run)) {
            ports.answered(answered.prompt());
        }
    }

    private void onOffered(ActorRef<ToSlot> slot, WorkerProtocol.Offered offered) {
        if (turning) {
            return;
        }
        Optional<Reason> difference = difference(offered.fingerprint());
        if (difference.isPresent()) {
            strangers.refused(slot, offered.fingerprint());
            ChapterRule.Decision decision = strangers.decide(slots.living(), nowNs());
            refuse(slot, offered.member(), difference.get().and(decision.reason()));
            return;
        }
        Member older = slots.memberOf(slot);
        if (older != null && older.incarnation() > offered.member().incarnation()) {
            return;
        }
        slots.lives(slot, offered.member(), offered.endpoint(), offered.peakFlops());
        machine.onRegistered(offered.member(), offered.inGeneration(), nowNs());
    }

    /** Why a worker is none of the run's chapter. The first one of a run decides what its others must be. */
    private Optional<Reason> difference(Fingerprint offered) {
        if (chapter.fingerprint() != null) {
            return chapter.fingerprint().mismatch(offered);
        }
        if (strangers.asked() && durable > 0) {
            return Optional.of(ReasonCode.FINGERPRINT_UNKNOWN.of());
        }
        chapter = new Chapter(chapter.number(), chapter.step(), offered, chapter.differs());
        steps.add(new Step(begun(chapter), () -> {}));
        return Optional.empty();
    }

    private void refuse(ActorRef<ToSlot> slot, Member member, Reason why) {
        goesOnWithout(member, why);
        slots.refused(slot, why, nowNs());
        slot.tell(new SlotProtocol.Release(run, why.english()));
    }

    /** The run goes on without it, and asks again after a while: whoever mends a network tells nobody. */
    private void keepOut(ActorRef<ToSlot> slot, Member member, Reason why) {
        goesOnWithout(member, why);
        slots.keptOut(slot, why, nowNs());
        slot.tell(new SlotProtocol.Release(run, why.english()));
    }

    private void goesOnWithout(Member member, Reason why) {
        machine.onExited(member, why, nowNs());
        event(new RunNotice(
                RunNotice.Type.EXPELLED,
                machine.number(),
                member.worker().toString(),
                Math.max(0, machine.accepted()),
                ReasonCode.REFUSED.of(why),
                Double.NaN));
    }

    void onStop() {
        if (stopAsked || result != null) {
            return;
        }
        stopAsked = true;
        steps.add(new Step(new RunEvent.StopRequested(assignment.fence()), () -> {
            stopWaits = true;
            stopWhenDue();
        }));
    }

    /** The node ends. That is not in the journal: whoever takes the run up goes on with it. */
    void onSuspend() {
        if (!stopAsked && !suspends && result == null) {
            suspends = true;
            stopWaits = true;
            stopWhenDue();
        }
    }

    /** With a plan but no workers yet, those that train may still be about to register with their newest state. */
    private void stopWhenDue() {
        boolean early = machine.phase() == CoordinatorMachine.Phase.WAITING
                && machine.plan() != null
                && nowNs() - startNs < (stopAsked ? STOP_GRACE_NS : SUSPEND_GRACE_NS);
        if (!stopWaits || early) {
            return;
        }
        stopWaits = false;
        if (stopAsked) {
            machine.onStopRequested(nowNs());
        } else {
            machine.onSuspended(nowNs());
        }
    }

    void onTick() {
        claim();
        stopWhenDue();
        turnToStrangers();
        failWhenAllRefuse();
        machine.onTick(nowNs());
    }

    private void goBackWhenInDoubt() {
        Doubt doubt = machine.doubt();
        if (doubt != null && !turning && result == null) {
            turning = true;
            context.pipeToSelf(
                    ports.distrust(chapter, doubt.trusted(), doubt.reason().english()),
                    (next, failure) -> failure == null
                            ? new RunCoordinator.ChapterBegun(next, ReasonCode.STEPS_RECOMPUTED.of())
                            : new RunCoordinator.FilesFailed("going back to a state that is not in doubt", failure));
        }
    }

    private void turnToStrangers() {
        boolean waits = machine.phase() == CoordinatorMachine.Phase.WAITING && result == null && !turning;
        if (waits && strangers.decide(slots.living(), nowNs()) instanceof ChapterRule.Begin begin) {
            turning = true;
            context.pipeToSelf(
                    ports.beginChapter(chapter, begin.fingerprint()),
                    (next, failure) -> failure == null
                            ? new RunCoordinator.ChapterBegun(next, begin.reason())
                            : new RunCoordinator.FilesFailed("beginning a new chapter", failure));
        }
    }

    /** The files are in the next chapter. Who was refused is asked again. */
    void onChapter(Chapter next, Reason why) {
        if (result != null) {
            return;
        }
        chapter = next;
        steps.add(new Step(begun(next), () -> {
            rollBackTo(next.step());
            turning = false;
            durable = next.step();
            handedOver = next.step();
            strangers.settled();
            strangers.clear();
            slots.pardon();
            machine.onChapter(next.step());
            event(RunNotice.of(
                    RunNotice.Type.CHAPTER,
                    machine.number(),
                    "",
                    next.step(),
                    ReasonCode.CHAPTER.of(
                            next.number(),
                            next.step(),
                            Reason.plain(next.differs()).and(why))));
            claim();
        }));
    }

    private void failWhenAllRefuse() {
        boolean waits = machine.phase() == CoordinatorMachine.Phase.WAITING && !turning && !strangers.mayJoin();
        Reason refusals = waits ? slots.allRefused() : Reason.NONE;
        if (refusals.isEmpty() || result != null) {
            refusedNs = -1;
        } else if (refusedNs < 0) {
            refusedNs = nowNs();
        } else if (nowNs() - refusedNs >= REFUSED_NS) {
            giveUp(ReasonCode.ALL_REFUSED.of(refusals));
        }
    }

    void onRecorded(RunPorts.Outcome outcome) {
        if (outcome instanceof RunPorts.Differs differs) {
            giveUp(Reason.plain(differs.reason()));
            return;
        }
        RunProgress progress = ((RunPorts.Durable) outcome).progress();
        strangers.settled();
        durable = Math.max(durable, progress.step());
        parent.tell(new RunUpdate.Progress(
                progress.step(),
                assignment.plan().lastStep(),
                progress.loss(),
                progress.tokensPerSecond(),
                progress.generation(),
                progress.workers()));
        machine.onRecorded(progress.step(), nowNs());
        journalWhenRecorded();
    }

    /** What the data are will not change by itself: the run is saved and ends, and can be resumed once they are mended. */
    void onFeedFailed(String reason) {
        if (result == null) {
            machine.onFailure(ReasonCode.FEED_FAILED.of(reason), nowNs());
        }
    }

    /** Why files take no steps at present; empty once they do. */
    void onFilesWait(Reason reason) {
        filesWait = reason;
    }

    /** A change of the data is in the files: it comes in as soon as may be. */
    void onDataWait() {
        if (result == null) {
            machine.onDataWaits(nowNs());
        }
    }

    /** Another node feeds the run: members hear of it with the next generation. */
    void onFeedMoved(Reason reason) {
        if (result == null) {
            event(fed(reason));
            machine.onFeedMoved(reason, nowNs());
        }
    }

    private RunNotice fed(Reason reason) {
        return RunNotice.of(RunNotice.Type.FEED, machine.number(), "", Math.max(0, machine.accepted()), reason);
    }

    void onDataPlaced(DataPlace place, RunPorts.DataEffect effect) {
        placing--;
        dataEvent(RunNotice.Type.DATA_ADDED, place, effect.added());
        dataEvent(RunNotice.Type.DATA_MIXED, place, effect.mixed());
        journalWhenRecorded();
    }

    private void dataEvent(RunNotice.Type type, DataPlace place, String said) {
        if (!said.isEmpty()) {
            event(RunNotice.of(type, place.generation(), "", place.step(), Reason.plain(said)));
        }
    }

    void onBaseFound(RunPorts.FoundBase found) {
        if (found.base() == null) {
            giveUp(ReasonCode.CANNOT_RESUME.of(found.reason()));
            return;
        }
        if (machine.phase() == CoordinatorMachine.Phase.FINDING_BASE) {
            rollBackTo(found.base().step());
        }
        machine.onBaseFound(found.base(), found.reason(), nowNs());
    }

    void onStored(long step) {
        machine.saves().onStored(step, nowNs());
    }

    void onPublished(long step) {
        machine.onPublished(step, nowNs());
    }

    void onPublishFailed(long step, Reason why) {
        machine.saves().onFailed(step, why, nowNs());
    }

    // ---- what the machine causes

    @Override
    public void stop(Member member, long number) {
        deliver(member, new WorkerProtocol.Stop(run, number));
    }

    @Override
    public void plan(Member member, GenerationPlan plan) {
        deliver(member, new WorkerProtocol.Enter(run, plan, endpoints(plan), feed.endpoint()));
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
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            slot.tell(new SlotProtocol.Deliver(member, message));
        }
    }

    private List<Endpoint> endpoints(GenerationPlan plan) {
        return plan.generation().members().stream().map(slots::endpoint).toList();
    }

    @Override
    public void release(Member member, String reason) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            letGo(slot, reason);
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

    private void expel(Member member, ToSlot order) {
        ActorRef<ToSlot> slot = slots.slotOf(member);
        if (slot != null) {
            slots.exited(member, nowNs());
            slot.tell(order);
        }
    }

    /**
     * The plan says through which step history is recorded: that has to be true on disk before the plan is, or a
     * successor would leave a gap.
     */
    @Override
    public void journal(GenerationPlan plan) {
        journalNext = plan;
        if (durable < handedOver) {
            ports.flush();
        }
        journalWhenRecorded();
    }

    private void journalWhenRecorded() {
        if (journalNext == null || placing > 0 || durable < Math.min(handedOver, journalNext.recordedThrough())) {
            return;
        }
        GenerationPlan plan = journalNext;
        journalNext = null;
        steps.add(new Step(new RunEvent.GenerationFormed(assignment.fence(), plan, feed.endpoint()), () -> {
            log.info(
                    "run {} generation {}: {} from step {}, {}",
                    run,
                    plan.generation().number(),
                    plan.generation().members(),
                    plan.base().step(),
                    plan.reason());
            machine.onJournaled(plan.generation().number(), nowNs());
        }));
    }

    @Override
    public void placeData(DataPlace place) {
        placing++;
        context.pipeToSelf(
                ports.placeData(place),
                (effect, failure) -> failure == null
                        ? new RunCoordinator.DataPlaced(place, effect)
                        : new RunCoordinator.FilesFailed("taking changed data in", failure));
    }

    @Override
    public void findBase() {
        context.pipeToSelf(
                ports.findBase(chapter),
                (found, failure) -> failure == null
                        ? new RunCoordinator.BaseFound(found)
                        : new RunCoordinator.FilesFailed("looking for a checkpoint", failure));
    }

    @Override
    public void record(List<StableStep> steps) {
        handedOver = Math.max(handedOver, steps.get(steps.size() - 1).step());
        context.pipeToSelf(
                ports.record(steps),
                (outcome, failure) -> failure == null
                        ? new RunCoordinator.Recorded(outcome)
                        : new RunCoordinator.FilesFailed("recording steps", failure));
    }

    @Override
    public void event(RunNotice notice) {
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
        end(step, completed, completed ? new RunUpdate.Finished(step) : new RunUpdate.Stopped(step), "");
    }

    @Override
    public void failed(Reason reason) {
        long step = Math.max(0, durable);
        end(step, false, new RunUpdate.Failed(step, reason), reason.english());
    }

    /** Without a checkpoint: no worker has state, or what it has is in doubt. */
    private void giveUp(Reason reason) {
        event(new RunNotice(
                RunNotice.Type.FAILED, machine.number(), "", Math.max(0, machine.accepted()), reason, Double.NaN));
        failed(reason);
    }

    private void end(long step, boolean completed, RunUpdate update, String failure) {
        if (result != null) {
            return;
        }
        result = update;
        steps.add(new Step(new RunEvent.Ended(assignment.fence(), step, completed, failure), () -> {}));
        String why = failure.isEmpty() ? "the run has ended" : "the run failed: " + failure;
        slots.claims().forEach(slot -> letGo(slot, why));
    }
}
