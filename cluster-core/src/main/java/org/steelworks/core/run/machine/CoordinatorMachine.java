package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.BlameRule;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.generation.RecoveryPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/**
 * The coordinator's half of the step protocol: pure, single-threaded, driven by inputs with a time and acting through a
 * {@link CoordinatorPort}. It forms generations and is not on the path of a step.
 *
 * <p>Legal transitions: WAITING → STOPPING (enough workers, or a loss) → FINDING_BASE (no holder of some bucket) →
 * JOURNALING → FORMING (plan sent) → RUNNING (all ready) → ENDING (all finished the last step) → ENDED. A loss, a
 * joiner, a stop or a step that does not end leads from any of the middle ones back to STOPPING. Everything sent is
 * sent again until answered. STOPPING returns to WAITING while recorded steps depend on {@link MissingHolders}. Answers to older generations are dropped.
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
        ENDED
    }

    /** Least time that a worker gets to answer Stop. One whose heartbeats still arrive gets the time of a silent worker. */
    public static final long STOP_ANSWER_NS = 1_000_000_000L;
    /** After a restart of the coordinator, how long it waits for the members of the running generation. */
    public static final long RESIDENT_GRACE_NS = 2_000_000_000L;

    private static final long RESEND_NS = 200_000_000L;

    /**
     * Why the run must go back.
     *
     * @param trusted last step whose state is not in doubt
     * @param members one of which has the wrong state
     */
    public record Doubt(long trusted, Reason reason, List<Member> members) {}

    /** Processes that end by a fault of their own without a step between before the run is given up. */
    private static final int CRASH_TRIES = 3;
    /** No input comes for so long only when this process itself was held up: nobody else is late then. */
    private static final long PAUSE_NS = 500_000_000L;

    /** A run that has failed gives up its last checkpoint after this long without progress, or after this many failed saves. */
    private static final long FAILING_NS = 80_000_000_000L;

    private static final int FAILING_SAVES = 3;
    /** Work that decides no step is reported after this long, and then at twice this interval. */
    private static final long REPORT_WORK_NS = 30_000_000_000L;

    private final RunPlanSettings settings;
    private final CoordinatorPort port;
    private final Set<Member> registered = new TreeSet<>();
    private final StopRound round = new StopRound();
    private final Set<Member> ready = new HashSet<>();
    private StragglerRule stragglers = new StragglerRule();
    private final LastStep last = new LastStep();
    private final Complaints complaints = new Complaints();
    private final NonFiniteTries nonFinite = new NonFiniteTries();
    private final RunHistory history;
    private final Liveness liveness;
    private final Standstill standstill = new Standstill();
    private final RepeatedGenerations repeats = new RepeatedGenerations();
    /** The newest heartbeat of each member of the newest generation. */
    private final Map<Member, StepNotice.Heartbeat> beats = new TreeMap<>();

    private final Set<Member> residents = new HashSet<>();
    /** Workers that are being drained and wait for a checkpoint. */
    private final Set<Member> leaving = new TreeSet<>();

    private final MissingHolders missing = new MissingHolders();
    /** Whether the registered workers have stopped and lack recorded steps that a missing member may have. */
    private boolean awaitsHolders;
    /** State from generations up to this one belongs to an earlier chapter. */
    private long closedGeneration;
    /** Members of the newest generation that get state while training goes on. */
    private final Set<Member> settling = new HashSet<>();

    /** Why a generation with another worker is to follow the step under way, or empty. */
    private Reason joining = Reason.NONE;
    /** Last step that the newest generation is known to have decided. */
    private long decided;

    private Phase phase = Phase.WAITING;
    private long number;
    /** The newest generation whose plan is durable. */
    private long journalled;

    private GenerationPlan plan;
    private GenerationPlan pending;
    private Reason pendingReason;
    private List<Member> chosen = List.of();
    private Reason reason = ReasonCode.RUN_STARTS.of();
    private long phaseStartNs;
    private long lastSendNs;
    /** When the newest generation began or last decided a step. */
    private long decidedNs;

    private long reportWorkNs;
    /** The last recorded step if it lacks its validation, otherwise -1. */
    private long unvalidated = -1;

    /** Why the run ends with a checkpoint of its last decided step, or empty while it trains on. */
    private Reason ending = Reason.NONE;
    /** Why it has failed then, or empty where it was only stopped. */
    private Reason failure = Reason.NONE;

    private long failUntilNs;
    private final RunSaves saves;
    /** Saves that had failed when the run was told to end. */
    private int failuresBeforeEnd;

    private long lossNs = -1;
    /** Whether a member may be at fault for why the generation changes. */
    private boolean blaming;
    /** Whether it changes because a step or a member was late. */
    private boolean someoneLate;

    private int rotation;
    private long skipStep = -1;
    private boolean recovering;
    private int crashes;
    private long tickedNs = -1;
    private Doubt doubt;
    private DataPlace data = DataPlace.NONE;
    private boolean dataWaits;
    private boolean feedMoved;

    /**
     * @param recorded last step that the ledger already has; it is compared with the replay, not written again
     * @param published step of the newest published checkpoint, 0 for none
     */
    public CoordinatorMachine(RunPlanSettings settings, CoordinatorPort port, long recorded, long published) {
        this.settings = settings;
        this.port = port;
        this.liveness = new Liveness(settings.stateBytes());
        this.history = new RunHistory(recorded, published);
        this.saves = new RunSaves(settings, port, history);
    }

    public Phase phase() {
        return phase;
    }

    /** The plan in force, or null before the first generation. */
    public GenerationPlan plan() {
        return plan;
    }

    /** Number of the newest generation formed or being formed. */
    public long number() {
        return number;
    }

    /** Last step whose decision was handed to ledger and metrics in this history; -1 before the first generation. */
    public long accepted() {
        return history.accepted();
    }

    /** Whether a worker has registered and has not been lost since. */
    public boolean isRegistered(Member member) {
        return registered.contains(member);
    }

    // ---- recovery of the coordinator itself

    /**
     * Before any other input: the newest journalled plan.
     *
     * @param stopWasRequested whether a stop was asked for
     * @param feedMoved whether blocks come from elsewhere now than that plan's members know: those that still train learn
     *     of it with a generation, which is formed at once
     */
    public void recover(GenerationPlan journalled, boolean stopWasRequested, boolean feedMoved) {
        this.feedMoved = feedMoved;
        plan = journalled;
        number = journalled.generation().number();
        this.journalled = number;
        // the plan waited until that was recorded: files that say less are older copies of those that were written
        history.recover();
        saves.enter(journalled);
        decided = Math.max(journalled.base().step(), accepted());
        ending = stopWasRequested ? ReasonCode.STOP_REQUESTED.of() : Reason.NONE;
        skipStep = journalled.skipStep();
        recovering = true;
        journalled.generation().members().forEach(missing::add);
        reason = ReasonCode.COORDINATOR_RESTARTED.of();
    }

    /**
     * Before any other input but {@link #recover}: what is durable of changes of the data.
     *
     * @param waits whether some of them have no place yet
     */
    public void data(DataPlace inForce, boolean waits) {
        // generations far beyond this journal's are of another cluster: they say nothing of this one's members
        data = inForce.generation() > number + 1 ? DataPlace.NONE : inForce;
        dataWaits = waits;
        if (data.generation() > number && skipStep > data.step()) {
            skipStep = -1;
        }
    }

    /** Before any worker registers: the last recorded step lacks its validation, because the run was stopped during it. */
    public void validationMissing(long step) {
        unvalidated = step;
    }

    /** The data were changed, durably: that comes in with the next generation, which is formed now if the run is training. */
    public void onDataWaits(long nowNs) {
        dataWaits = true;
        if (phase == Phase.RUNNING) {
            change(ReasonCode.DATA_CHANGED.of(), nowNs);
        }
    }

    /**
     * Blocks come from elsewhere now. Members that were told of a generation ask where it said: they learn of it with the
     * next one.
     *
     * @param why one sentence
     */
    public void onFeedMoved(Reason why, long nowNs) {
        if (phase == Phase.RUNNING || phase == Phase.FORMING) {
            change(why, nowNs);
        } else if (phase == Phase.WAITING) {
            feedMoved = true;
        }
    }

    /**
     * The run goes on behind {@code step}, with workers that compute other bits or because the state since is in doubt: what was
     * recorded beyond it counts no more. Only while it waits without any worker, or in doubt.
     */
    public void onChapter(long step) {
        if (doubt != null) {
            letStateGo();
        }
        if (phase != Phase.WAITING || !registered.isEmpty()) {
            throw new IllegalStateException("a chapter cannot begin while the run is " + phase + " with " + registered);
        }
        history.forgetBehind(step);
        missing.clear();
        closedGeneration = number;
        unvalidated = -1;
        skipStep = -1;
        nonFinite.forget();
        crashes = 0;
        reason = ReasonCode.CHAPTER_BEGINS.of();
        if (isEnding()) {
            end(step, false);
        }
    }

    // ---- membership

    /**
     * A worker offers itself.
     *
     * @param inGeneration number of the generation it is in, 0 for none
     */
    public void onRegistered(Member member, long inGeneration, long nowNs) {
        if (phase == Phase.ENDED) {
            port.release(member, "the run has ended");
            return;
        }
        for (Member older : List.copyOf(registered)) {
            if (older.worker().equals(member.worker()) && older.incarnation() < member.incarnation()) {
                onExited(older, ReasonCode.WORKER_RESTARTED.of(), nowNs);
            }
        }
        if (missing.resolve(member)) {
            awaitsHolders = false;
        }
        if (!registered.add(member)) {
            liveness.heard(member);
            return;
        }
        liveness.add(member);
        port.event(notice(Type.JOINED, member, ReasonCode.REGISTERED.of()));
        if (phase == Phase.WAITING) {
            if (recovering && inGeneration == number && plan.generation().indexOf(member) >= 0) {
                residents.add(member);
            }
            if (registered.size() == 1) {
                phaseStartNs = nowNs;
            }
            leaveWaiting(nowNs);
        } else if (phase == Phase.STOPPING) {
            expect(member);
        } else if (phase == Phase.RUNNING && wantsMore()) {
            joining = ReasonCode.WORKER_JOINS.of(member.worker());
        }
    }

    private boolean wantsMore() {
        int members = members();
        return members < Math.min(settings.maxWorkers(), settings.leaves()) && registered.size() > members;
    }

    private void leaveWaiting(long nowNs) {
        if (doubt != null || (awaitsHolders && !missing.isEmpty())) {
            return;
        }
        if (plan != null && residents.containsAll(plan.generation().members())) {
            residents.clear();
            watch(nowNs);
            standstill.formed();
            enter(Phase.RUNNING, nowNs);
            if (data.generation() > number) {
                // a change was made durable and its generation was not: what they decided since counts no more
                change(ReasonCode.DATA_CHANGED.of(), nowNs);
            } else if (isEnding() && plan.lastStep() == settings.lastStep()) {
                change(ending, nowNs);
            } else if (!isEnding() && plan.lastStep() < settings.lastStep()) {
                change(ReasonCode.SHUTDOWN_INTERRUPTED.of(), nowNs);
            } else if (feedMoved) {
                change(ReasonCode.FEED_MOVED.of(), nowNs);
            } else if (dataWaits) {
                change(ReasonCode.DATA_CHANGED.of(), nowNs);
            }
            return;
        }
        boolean grace = !recovering || allSeen() || nowNs - phaseStartNs >= RESIDENT_GRACE_NS;
        int least = plan == null ? Math.min(settings.minWorkers(), settings.leaves()) : 1;
        if (registered.size() >= least && grace) {
            residents.clear();
            change(reason, nowNs);
        }
    }

    /** Whether each member of the recovered plan has registered, itself or in a later life. */
    private boolean allSeen() {
        return plan.generation().members().stream().allMatch(member -> registered.stream()
                .anyMatch(seen -> seen.worker().equals(member.worker()) && seen.incarnation() >= member.incarnation()));
    }

    /** A worker's process has ended by no fault of its own, such as by a kill. */
    public void onExited(Member member, Reason why, long nowNs) {
        lost(member, why, nowNs);
    }

    /** A worker cannot be reached any more. Its process may be alive, and may register again with its state. */
    public void onMissing(Member member, Reason why, long nowNs) {
        if (registered.contains(member)) {
            missing.add(member);
            leftRun(member, why, nowNs);
        }
    }

    /** While members are missing and recorded steps are at stake: their workers and those of the newest generation. Else empty. */
    public Set<WorkerId> possibleHolders() {
        if (plan == null || missing.isEmpty() || accepted() <= history.published()) {
            return Set.of();
        }
        Set<WorkerId> holders = new HashSet<>(missing.workers());
        plan.generation().members().forEach(member -> holders.add(member.worker()));
        return holders;
    }

    /**
     * A worker's process has ended by a fault of its own. Some such ends in a row with no step between, on whichever
     * workers, end the run: the next try would end like them.
     */
    public void onCrashed(Member member, Reason why, long nowNs) {
        boolean concerned = registered.contains(member) && phase != Phase.WAITING && phase != Phase.ENDED;
        if (concerned && ++crashes >= CRASH_TRIES) {
            lost(member, why, nowNs);
            onFailure(ReasonCode.WORKERS_CRASH.of(crashes, Math.max(0, accepted()) + 1, member.worker(), why), nowNs);
            return;
        }
        lost(member, why, nowNs);
    }

    private void lost(Member member, Reason why, long nowNs) {
        missing.resolve(member);
        leftRun(member, why, nowNs);
    }

    private void leftRun(Member member, Reason why, long nowNs) {
        if (!registered.remove(member)) {
            return;
        }
        liveness.remove(member);
        round.forget(member);
        residents.remove(member);
        port.event(notice(Type.LOST, member, why));
        if (phase == Phase.STOPPING) {
            closeStopping(nowNs);
            return;
        }
        boolean inPlan = plan != null && plan.generation().indexOf(member) >= 0;
        boolean inPending = pending != null && pending.generation().indexOf(member) >= 0;
        boolean affected =
                switch (phase) {
                    case RUNNING, FORMING, ENDING -> inPlan;
                    case JOURNALING -> inPending;
                    case FINDING_BASE -> chosen.contains(member);
                    case WAITING, STOPPING, ENDED -> false;
                };
        if (affected) {
            if (lossNs < 0) {
                lossNs = nowNs;
            }
            change(ReasonCode.WORKER_LOST.of(member.worker(), why), nowNs);
        }
    }

    /** A registered worker is being drained. It is released at once if others hold all state, otherwise after a checkpoint. */
    public void onLeaving(Member member, long nowNs) {
        leaving.add(member);
        if (isEnding()) {
            return;
        }
        if (plan == null || phase == Phase.WAITING || phase == Phase.FINDING_BASE || othersHoldAll()) {
            leaving.remove(member);
            port.release(member, ReasonCode.SLOT_GONE.of().english());
            lost(member, ReasonCode.SLOT_GONE.of(), nowNs);
        } else {
            endWith(ReasonCode.DRAIN_SAVE.of(), nowNs);
        }
    }

    /** Whether every bucket has a holder that stays. Unknown, and so false, while the next generation is being journalled. */
    private boolean othersHoldAll() {
        Generation generation = plan.generation();
        return generation.number() == number
                && generation.holders().stream().allMatch(holders -> Arrays.stream(holders)
                        .mapToObj(generation.members()::get)
                        .anyMatch(holder -> registered.contains(holder)
                                && !leaving.contains(holder)
                                && !settling.contains(holder)));
    }

    /** The checkpoint that drained workers waited for is there: the run continues without them. */
    private void resumeAfterDrain(long step) {
        ending = Reason.NONE;
        for (Member member : leaving) {
            if (registered.remove(member)) {
                liveness.remove(member);
                port.event(notice(Type.LOST, member, ReasonCode.SLOT_GONE.of()));
                port.release(member, ReasonCode.SLOT_GONE.of().english());
            }
        }
        leaving.clear();
        change(ReasonCode.TRAINING_RESUMES.of(step), Math.max(tickedNs, phaseStartNs));
    }

    // ---- ending before the last step

    /** The user wants the run to stop: a checkpoint of the last decided step, then the end. */
    public void onStopRequested(long nowNs) {
        endWith(ReasonCode.STOP_REQUESTED.of(), nowNs);
    }

    /** The run's node ends: the same, so that nothing is computed again when the run goes on. */
    public void onSuspended(long nowNs) {
        endWith(ReasonCode.SUSPENDED.of(), nowNs);
    }

    /**
     * The run cannot go on, though its state is good: a checkpoint of the last decided step, as long as saving it makes
     * progress, then the failure.
     *
     * @param why what, where, why, for people
     */
    public void onFailure(Reason why, long nowNs) {
        if (phase == Phase.ENDED || !failure.isEmpty()) {
            return;
        }
        failure = why;
        failUntilNs = nowNs + FAILING_NS;
        endWith(ReasonCode.RUN_FAILS.of(why), nowNs);
    }

    private void endWith(Reason why, long nowNs) {
        if (phase == Phase.ENDED) {
            return;
        }
        if (!isEnding()) {
            failuresBeforeEnd = saves.failures();
        }
        ending = why;
        switch (phase) {
            // nobody has state that is newer than the newest checkpoint
            case WAITING, FINDING_BASE -> {
                if (doubt == null) {
                    end(history.published(), false);
                }
            }
            case FORMING, JOURNALING, RUNNING -> change(why, nowNs);
            // STOPPING looks at it once the answers are in; ENDING has nothing but the checkpoint left to do
            case STOPPING, ENDING, ENDED -> {}
        }
    }

    private boolean isEnding() {
        return !ending.isEmpty();
    }

    /** For people, why no checkpoint gets onto the disk or which workers the run waits for; otherwise empty. */
    public Reason trouble() {
        if (awaitsHolders && !missing.isEmpty()) {
            return holderWait();
        }
        return isEnding() && saves.failures() == failuresBeforeEnd ? Reason.NONE : saves.trouble();
    }

    private Reason holderWait() {
        return ReasonCode.AWAITS_HOLDERS.of(
                Liveness.seconds(MissingHolders.WAIT_NS),
                missing.workers().stream().map(WorkerId::toString).collect(Collectors.joining(", ")),
                accepted());
    }

    // ---- changing the generation

    private void change(Reason why, long nowNs) {
        reason = why;
        someoneLate = false;
        awaitsHolders = false;
        joining = Reason.NONE;
        round.begin();
        complaints.clear();
        pending = null;
        if (registered.isEmpty()) {
            port.event(RunNotice.of(Type.WAITING, number, "", accepted(), ReasonCode.NO_WORKER_LEFT.of(why)));
            enter(Phase.WAITING, nowNs);
            if (isEnding()) {
                end(history.published(), false);
            }
            return;
        }
        enter(Phase.STOPPING, nowNs);
        port.event(RunNotice.of(Type.STOPPING, number, "", accepted(), why));
        for (Member member : registered) {
            expect(member);
        }
    }

    private void changeForLateness(Reason why, long nowNs) {
        change(why, nowNs);
        someoneLate = true;
    }

    /** Whether members are being stopped though none of them was late: links that are not open yet may just be slow to open. */
    public boolean stopsInTime() {
        return phase == Phase.STOPPING && !someoneLate;
    }

    private void expect(Member member) {
        round.asked(member);
        port.stop(member, number);
    }

    /** A worker's answer to Stop. */
    public void onStopReport(Member member, long stopped, StopReport report, long nowNs) {
        liveness.heard(member);
        if (phase == Phase.STOPPING && stopped == number && round.isAsked(member)) {
            if (report.enteredIn() > number || (report.enteredIn() > 0 && report.enteredIn() <= closedGeneration)) {
                expel(member, ReasonCode.FOREIGN_STATE.of(report.enteredIn()));
            } else {
                round.answered(member, data.outdates(report) ? StopReport.empty() : report);
            }
            closeStopping(nowNs);
        }
    }

    private void closeStopping(long nowNs) {
        if (registered.isEmpty()) {
            change(reason, nowNs);
        } else if (round.isComplete()) {
            choose(nowNs);
        }
    }

    private void leaveOutSilent(long nowNs) {
        long waitedNs = nowNs - phaseStartNs;
        List<Member> silent = round.silent().stream()
                .filter(member -> liveness.isSilent(member) || waitedNs >= liveness.silenceLimitNs())
                .toList();
        if (!silent.isEmpty()) {
            silent.forEach(member -> expel(member, ReasonCode.NO_STOP_ANSWER.of(waitedNs / 1_000_000)));
            blaming = false;
            closeStopping(nowNs);
        }
    }

    /** A worker that is not heard may only be cut off: its own node decides whether the process has to go. */
    private void expel(Member member, Reason why) {
        boolean keepsState = doubt == null && !liveness.allHeard(List.of(member));
        registered.remove(member);
        liveness.remove(member);
        round.forget(member);
        port.event(notice(Type.EXPELLED, member, why));
        if (keepsState) {
            missing.add(member);
            port.expelIfSilent(member, why);
        } else {
            port.expel(member, why);
        }
    }

    private void choose(long nowNs) {
        blame();
        if (round.isEmpty()) {
            change(reason, nowNs);
            return;
        }
        chosen = round.seated(
                Math.min(settings.maxWorkers(), settings.leaves()), plan == null ? null : plan.generation());
        List<StopReport> answers = round.answers(chosen);
        Decision known = plan == null ? null : plan.decision();
        RecoveryPlan recovery =
                RecoveryPlan.of(answers, known, plan == null ? 0 : plan.decidedIn(), settings.bucketElements().length);
        if (isEnding() && recovery.step() <= history.published()) {
            end(history.published(), false);
            return;
        }
        if (!isEnding() && !missing.isEmpty() && Math.max(recovery.step(), history.published()) < accepted()) {
            awaitsHolders = true;
            port.event(RunNotice.of(Type.WAITING, number, "", accepted(), holderWait()));
            enter(Phase.WAITING, nowNs);
            return;
        }
        // workers that return after a long absence may be further behind than the newest checkpoint
        boolean outdated = recovery.step() >= 0
                && recovery.step() < accepted()
                && answers.stream()
                        .noneMatch(said -> said.decided() == recovery.step() && said.enteredIn() >= journalled);
        if (recovery.step() < 0 || outdated) {
            reason = reason.with(outdated ? ReasonCode.STEP_LOST.of(accepted()) : recovery.reason());
            enter(Phase.FINDING_BASE, nowNs);
            port.findBase();
            return;
        }
        Base base = new Base(recovery.step(), recovery.appliedSteps(), Base.Source.MEMBERS, "");
        // decisions that only the stopped members know go to the ledger now
        record(history.accept(answers, recovery.step()));
        boolean unknown = recovery.decision() == null && !history.knows(recovery.step());
        if (unknown || accepted() < recovery.step() - 1) {
            reason = reason.with(history.lost(unknown ? recovery.step() : recovery.step() - 1));
            enter(Phase.FINDING_BASE, nowNs);
            port.findBase();
            return;
        }
        form(base, isEnding() ? withState(recovery) : recovery, recovery.step() - 1, nowNs);
    }

    /** Only those that have state are needed to save it: the others would copy it first. */
    private RecoveryPlan withState(RecoveryPlan recovery) {
        List<Member> members = new ArrayList<>();
        List<BitSet> has = new ArrayList<>();
        for (int i = 0; i < chosen.size(); i++) {
            if (!recovery.has().get(i).isEmpty()) {
                members.add(chosen.get(i));
                has.add(recovery.has().get(i));
            }
        }
        chosen = members;
        return new RecoveryPlan(
                recovery.step(),
                recovery.appliedSteps(),
                recovery.decision(),
                recovery.decidedIn(),
                has,
                recovery.reason());
    }

    private void blame() {
        if (!blaming || plan == null) {
            return;
        }
        blaming = false;
        Generation generation = plan.generation();
        BlameRule rule = complaints.verdict(generation.members().size());
        Optional<Member> excluded = rule.excluded().map(generation.members()::get);
        if (excluded.isPresent() && round.canSpare(excluded.get())) {
            expel(excluded.get(), rule.reason());
        }
        reason = reason.with(rule.reason());
    }

    private void record(List<StableStep> fresh) {
        if (!fresh.isEmpty()) {
            fresh.forEach(step -> saves.recorded(step.step()));
            port.record(fresh);
        }
    }

    /** The newest valid checkpoint, or the beginning. */
    public void onBaseFound(Base base, Reason why, long nowNs) {
        if (phase != Phase.FINDING_BASE) {
            return;
        }
        reason = reason.with(why);
        List<BitSet> none = chosen.stream().map(m -> new BitSet()).toList();
        history.goOnFrom(base.step());
        form(base, new RecoveryPlan(base.step(), base.appliedSteps(), null, 0, none, why), base.step(), nowNs);
    }

    private void form(Base base, RecoveryPlan recovery, long recordedThrough, long nowNs) {
        List<BitSet> has = recovery.has();
        if (accepted() < 0) {
            history.goOnFrom(recordedThrough);
        }
        number++;
        Machines machines = Machines.of(chosen);
        RankPlan ranks = RankPlan.of(settings.leaves(), machines);
        if (rotation > 0) {
            ranks = ranks.rotated(rotation % chosen.size());
        }
        int replicas = isEnding() ? 1 : settings.replicas();
        HolderPlan holders = HolderPlan.of(settings.bucketElements(), machines, replicas, has);
        Generation generation = new Generation(number, chosen, ranks.ranges(), holders.holders());
        settling.clear();
        settling.addAll(recovery.lacking(generation));
        BaseValidation validation = baseValidation(base);
        long lastStep =
                validation == BaseValidation.AS_DUE ? settings.lastStep() : Math.min(base.step(), settings.lastStep());
        RunSaves.Start saving = saves.plan(generation, base, has, lastStep);
        feedMoved = false;
        // a successor knows a place only by the number that follows the newest plan it finds
        boolean dataComesIn = dataWaits && number == journalled + 1;
        if (dataComesIn) {
            dataWaits = false;
            data = new DataPlace(Math.max(Math.max(base.step(), history.handedOver()), data.step()), number);
            // steps behind it have other samples than those that were found not to be finite
            nonFinite.forget();
            skipStep = skipStep > data.step() ? -1 : skipStep;
        }
        pendingReason = reason.with(ranks.reason());
        pending = new GenerationPlan(
                generation,
                base,
                recovery.decision(),
                recovery.decidedIn(),
                GenerationPlan.sources(base, generation, has),
                lastStep,
                saving.snapshotBase(),
                skipStep,
                recordedThrough,
                data,
                saving.since(),
                validation,
                pendingReason.english());
        enter(Phase.JOURNALING, nowNs);
        if (dataComesIn) {
            port.placeData(data);
        }
        port.journal(pending);
    }

    /** A run that is told to end does not wait for a validation. When it resumes, a generation of its own makes that up. */
    private BaseValidation baseValidation(Base base) {
        if (isEnding()) {
            return BaseValidation.SKIP;
        }
        return base.step() == unvalidated ? BaseValidation.MAKE_UP : BaseValidation.AS_DUE;
    }

    /** The plan is durable. */
    public void onJournaled(long generation, long nowNs) {
        journalled = Math.max(journalled, generation);
        if (phase != Phase.JOURNALING || pending == null || pending.generation().number() != generation) {
            return;
        }
        plan = pending;
        pending = null;
        ready.clear();
        stragglers = new StragglerRule();
        last.begin();
        decided = plan.base().step();
        enter(Phase.FORMING, nowNs);
        saves.enter(plan);
        watch(nowNs);
        port.event(RunNotice.of(Type.GENERATION, number, "", plan.base().step(), pendingReason));
        Reason repeating = repeats.formed(pendingReason);
        if (!repeating.isEmpty()) {
            port.event(RunNotice.of(Type.REPEATING, number, "", plan.base().step(), repeating));
        }
        sendPlan(nowNs);
    }

    /** Starts to watch the progress of the newest generation. */
    private void watch(long nowNs) {
        beats.clear();
        standstill.generation(plan.generation().members());
        decidedNs = nowNs;
        reportWorkNs = nowNs + REPORT_WORK_NS;
    }

    private void sendPlan(long nowNs) {
        lastSendNs = nowNs;
        for (Member member : plan.generation().members()) {
            if (!ready.contains(member)) {
                port.plan(member, plan);
            }
        }
    }

    // ---- notices of members

    /** What a member says of its own accord. */
    public void onNotice(Member member, StepNotice notice, long nowNs) {
        boolean current = plan != null
                && notice.generation() == number
                && plan.generation().number() == number
                && plan.generation().indexOf(member) >= 0
                && (phase == Phase.FORMING || phase == Phase.RUNNING || phase == Phase.ENDING);
        liveness.heard(member);
        if (notice instanceof StepNotice.Heartbeat beat) {
            onHeartbeat(member, beat, current, nowNs);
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
        } else if (notice instanceof StepNotice.Overdue overdue) {
            onOverdue(member, overdue, nowNs);
        } else if (notice instanceof StepNotice.NonFinite said) {
            onNonFinite(said, nowNs);
        } else if (notice instanceof StepNotice.Differs differs) {
            onDiffers(member, differs, nowNs);
        } else if (notice instanceof StepNotice.Computed computed) {
            onComputed(member, computed);
        } else if (notice instanceof StepNotice.Settled) {
            onSettled(member, nowNs);
        } else if (notice instanceof StepNotice.Failed failed) {
            onFailure(Reason.plain(failed.reason()), nowNs);
        }
    }

    /** @param current whether the sender has entered the newest generation; until then its node may be copying files for it */
    private void onHeartbeat(Member member, StepNotice.Heartbeat beat, boolean current, long nowNs) {
        Progress before = liveness.beat(member, beat.progress(), nowNs);
        if (plan != null && plan.generation().indexOf(member) >= 0) {
            standstill.beat(before, beat.progress());
        }
        if (current) {
            beats.put(member, beat);
            saves.onSavedThrough(member, beat.savedThrough(), nowNs);
        }
    }

    private void onComputed(Member member, StepNotice.Computed computed) {
        StragglerRule.Finding found = stragglers.said(member, computed.leavesNs(), members());
        if (found != null) {
            port.event(RunNotice.of(
                    found.slow() ? Type.SLOW : Type.STEADY,
                    number,
                    member.worker().toString(),
                    computed.step(),
                    found.reason()));
        }
    }

    private void onReady(Member member, long nowNs) {
        ready.add(member);
        if (phase == Phase.FORMING && ready.containsAll(plan.generation().members())) {
            standstill.formed();
            enter(Phase.RUNNING, nowNs);
            port.event(RunNotice.of(Type.READY, number, "", plan.base().step(), ReasonCode.ALL_READY.of()));
            if (last.isFinishedBy(members()) || isEnding()) {
                tryEnd(nowNs);
            } else if (wantsMore()) {
                change(ReasonCode.LATE_WORKER_JOINS.of(), nowNs);
            } else if (dataWaits) {
                change(ReasonCode.DATA_CHANGED.of(), nowNs);
            }
        }
    }

    /** Those that stood in for members without state hold less from now on, and the sums are shared out anew. */
    private void onSettled(Member member, long nowNs) {
        settling.remove(member);
        if (phase == Phase.RUNNING && !last.hasBegun() && settling.isEmpty()) {
            change(ReasonCode.STATE_COPIED.of(), nowNs);
        }
    }

    private void onStable(StepNotice.Stable stable, long nowNs) {
        if (lossNs >= 0 && stable.decided() > plan.base().step()) {
            recovered(stable.decided(), nowNs);
        }
        if (stable.decided() > plan.base().step()) {
            crashes = 0;
        }
        complaints.decided(stable.decided());
        record(history.accept(stable.steps()));
        if (!stable.steps().isEmpty() && stable.steps().get(0).step() > accepted() + 1 && phase == Phase.RUNNING) {
            change(history.lost(stable.steps().get(0).step() - 1), nowNs);
            return;
        }
        boolean boundary = stable.decided() > decided;
        if (boundary) {
            stepsDecided(stable.decided(), nowNs);
        }
        if (boundary && !joining.isEmpty() && phase == Phase.RUNNING && wantsMore()) {
            change(joining, nowNs);
        }
    }

    private void stepsDecided(long through, long nowNs) {
        liveness.stepDecided(plan.generation().members());
        missing.clear();
        standstill.stepsDecided(through - decided);
        saves.stepsDecided(through - decided);
        repeats.decided(through);
        decided = through;
        decidedNs = nowNs;
        reportWorkNs = nowNs + REPORT_WORK_NS;
    }

    private void recovered(long step, long nowNs) {
        double seconds = (nowNs - lossNs) / 1e9;
        lossNs = -1;
        port.event(new RunNotice(Type.RECOVERED, number, "", step, ReasonCode.RECOVERED.of(), seconds));
    }

    /** Ledger and metrics have all steps up to {@code step} on disk. */
    public void onRecorded(long step, long nowNs) {
        history.onRecorded(step);
        if (plan == null) {
            return;
        }
        for (Member member : plan.generation().members()) {
            port.acknowledge(member, Math.min(step, accepted()));
        }
        tryEnd(nowNs);
    }

    private void onFinished(Member member, StepNotice.Finished end, long nowNs) {
        if (end.step() != plan.lastStep()) {
            return;
        }
        last.finished(member, end);
        if (!last.isFinishedBy(members())) {
            return;
        }
        if (lossNs >= 0) {
            recovered(end.step(), nowNs);
        }
        StableStep decision = last.decision(settings.bucketElements().length, settings.digestFold());
        Double validation = last.validation();
        if (decision != null) {
            List<StableStep> fresh = history.accept(List.of(decision));
            if (!fresh.isEmpty()
                    && plan.validation() == BaseValidation.SKIP
                    && validation != null
                    && validation.isNaN()) {
                unvalidated = end.step();
            }
            record(fresh);
        } else if (!history.knows(end.step())) {
            change(history.lost(end.step()), nowNs);
            return;
        }
        if (unvalidated == end.step() && plan.validation() != BaseValidation.SKIP) {
            unvalidated = -1;
            if (validation != null) {
                port.recordValidation(end.step(), validation);
            }
        }
        if (phase == Phase.RUNNING) {
            enter(Phase.ENDING, nowNs);
        }
        tryEnd(nowNs);
    }

    private void tryEnd(long nowNs) {
        boolean done = plan != null
                && (phase == Phase.RUNNING || phase == Phase.ENDING)
                && last.isFinishedBy(members())
                && history.isRecorded(plan.lastStep())
                && history.published() >= plan.lastStep();
        if (!done) {
            return;
        }
        boolean completed = plan.lastStep() >= settings.lastStep() && unvalidated != plan.lastStep();
        if (completed || isEnding()) {
            enter(Phase.ENDED, nowNs);
            end(plan.lastStep(), completed);
        } else {
            change(ReasonCode.TRAINING_RESUMES.of(plan.lastStep()), nowNs);
        }
    }

    private void end(long step, boolean completed) {
        if (!completed && !failure.isEmpty()) {
            fail(failure);
            return;
        }
        if (!completed && ending.is(ReasonCode.DRAIN_SAVE)) {
            resumeAfterDrain(step);
            return;
        }
        phase = Phase.ENDED;
        Reason why = completed ? ReasonCode.COMPLETED.of() : ending;
        port.event(RunNotice.of(Type.ENDED, number, "", step, why));
        for (Member member : registered) {
            port.release(member, why.english());
        }
        port.ended(step, completed);
    }

    private void onOverdue(Member member, StepNotice.Overdue overdue, long nowNs) {
        if (phase != Phase.RUNNING) {
            return;
        }
        complain(member, overdue, nowNs);
        if (silent().isPresent()) {
            blameOverdue(nowNs);
        }
    }

    private void complain(Member member, StepNotice.Overdue overdue, long nowNs) {
        complaints.heard(plan.generation().indexOf(member), overdue, nowNs);
        port.event(notice(
                Type.OVERDUE,
                member,
                ReasonCode.STEP_OVERDUE.of(overdue.step()).with(ReasonCode.DATA_MISSING.of(overdue.missing()))));
    }

    /** Whom all others miss: its answer to Stop would not keep it in the run, so nobody waits for that. */
    private Optional<Member> silent() {
        List<Member> members = plan.generation().members();
        return complaints.silent(members.size()).map(members::get);
    }

    private void blameOverdue(long nowNs) {
        blaming = true;
        if (lossNs < 0) {
            lossNs = complaints.sinceNs();
        }
        silent().ifPresent(member -> expel(member, ReasonCode.FRAMES_MISSING.of(complaints.step())));
        complaints.endRound();
        changeForLateness(ReasonCode.STEP_LATE.of(complaints.step()), nowNs);
    }

    private void onNonFinite(StepNotice.NonFinite said, long nowNs) {
        Reason what = ReasonCode.NON_FINITE.of(said.step(), said.what());
        port.event(RunNotice.of(Type.NON_FINITE, number, "", said.step(), what));
        switch (nonFinite.tried(said)) {
            case ALIKE -> {
                if (settings.skipNonFinite()) {
                    skipStep = said.step();
                    change(ReasonCode.NON_FINITE_SKIPPED.of(what), nowNs);
                } else {
                    onFailure(ReasonCode.NON_FINITE_STOPS.of(what), nowNs);
                }
            }
            case NEVER_ALIKE -> fail(ReasonCode.NON_FINITE_VARIES.of(what, nonFinite.tries()));
            case OPEN -> {
                rotation++;
                change(ReasonCode.NON_FINITE_RETRIED.of(what), nowNs);
            }
        }
    }

    /**
     * Copies of the state are not the same any more. Nobody can tell since when, nor whose gradients were made of the wrong one: the run
     * goes back to where all were equal, and nobody keeps what he has.
     */
    private void onDiffers(Member member, StepNotice.Differs said, long nowNs) {
        if (members() <= said.primary()) {
            return;
        }
        Member primary = plan.generation().members().get(said.primary());
        long trusted = Math.max(0, said.step() - settings.weightsDigestEvery());
        Reason why =
                ReasonCode.WEIGHTS_DIFFER.of(member.worker(), primary.worker(), said.bucket(), said.step(), trusted);
        port.event(notice(Type.DIFFERS, member, why));
        // it may have changed between that comparison and the save of the same step
        doubt = new Doubt(Math.max(0, trusted - 1), why, List.of(member, primary));
        reason = why;
        pending = null;
        enter(Phase.WAITING, nowNs);
    }

    /** What the state is now is in the run's checkpoints alone; whose memory may be at fault gets another process. */
    private void letStateGo() {
        for (Member member : List.copyOf(registered)) {
            if (doubt.members().contains(member)) {
                expel(member, doubt.reason());
            } else {
                registered.remove(member);
                liveness.remove(member);
                port.release(member, doubt.reason().english());
            }
        }
        doubt = null;
    }

    /** From where on the state is in doubt, until a chapter has begun before that; else null. */
    public Doubt doubt() {
        return doubt;
    }

    /** The end without a further checkpoint: there is no state, it is doubtful, or it was saved just now. */
    private void fail(Reason why) {
        phase = Phase.ENDED;
        port.event(RunNotice.of(Type.FAILED, number, "", accepted(), why));
        for (Member member : registered) {
            port.release(member, why.english());
        }
        port.failed(why);
    }

    // ---- checkpoints

    /** A member has written its part of a checkpoint, or has failed to. */
    public void onPart(WorkerProtocol.PartReport part, long nowNs) {
        saves.onPart(part, nowNs);
    }

    /** A checkpoint is on this node's disk. It is published once the other control nodes have their copies. */
    public void onStored(long step, long nowNs) {
        saves.onStored(step, nowNs);
    }

    /** A checkpoint of {@code step} is on disk and valid. */
    public void onPublished(long step, long nowNs) {
        saves.onPublished(step, nowNs);
        tryEnd(nowNs);
    }

    /** A checkpoint could not be written: training goes on, and it is tried again. */
    public void onPublishFailed(long step, Reason why, long nowNs) {
        saves.onFailed(step, why, nowNs);
    }

    // ---- time

    /** Sends again what is not answered and gives up on who is silent. Call every few tens of milliseconds. */
    public void onTick(long nowNs) {
        long elapsedNs = tickedNs < 0 ? 0 : nowNs - tickedNs;
        tickedNs = nowNs;
        if (elapsedNs >= PAUSE_NS) {
            phaseStartNs += elapsedNs;
            complaints.heldUp(elapsedNs);
        } else {
            liveness.elapsed(elapsedNs);
            standstill.elapsed(elapsedNs);
            if (awaitsHolders && !registered.isEmpty()) {
                missing.waited(elapsedNs, registered);
            }
        }
        if (!failure.isEmpty() && phase != Phase.ENDED) {
            tickFailing(nowNs);
        }
        switch (phase) {
            case WAITING -> leaveWaiting(nowNs);
            case STOPPING -> tickStopping(nowNs);
            case FORMING -> tickForming(nowNs);
            case RUNNING, ENDING -> tickRunning(nowNs);
            case FINDING_BASE, JOURNALING, ENDED -> {}
        }
    }

    private void tickFailing(long nowNs) {
        if (saves.isPublishing()
                || registered.stream()
                        .anyMatch(member -> liveness.activity(member).isWork())) {
            failUntilNs = nowNs + FAILING_NS;
        }
        if (nowNs >= failUntilNs || saves.failures() - failuresBeforeEnd >= FAILING_SAVES) {
            fail(failure.and(saves.trouble()));
        }
    }

    private void tickStopping(long nowNs) {
        if (nowNs - lastSendNs >= RESEND_NS) {
            lastSendNs = nowNs;
            round.silent().forEach(member -> port.stop(member, number));
        }
        if (nowNs - phaseStartNs >= STOP_ANSWER_NS) {
            leaveOutSilent(nowNs);
        }
    }

    private void tickForming(long nowNs) {
        if (replacesDeadOrHung(nowNs)) {
            return;
        }
        if (standstill.formingStalls() && liveness.allHeard(plan.generation().members())) {
            List<Member> late = plan.generation().members().stream()
                    .filter(member -> !ready.contains(member))
                    .toList();
            if (standstill.formingFailed(late.size() == members())) {
                Reason why = ReasonCode.NEVER_READY.of(Liveness.seconds(standstill.quietNs()));
                late.forEach(member -> expel(member, why));
            }
            changeForLateness(
                    ReasonCode.NOT_READY.of(late.stream().map(Member::worker).toList()), nowNs);
            return;
        }
        reportLongWork(nowNs);
        if (nowNs - lastSendNs >= RESEND_NS) {
            sendPlan(nowNs);
        }
    }

    /** Returns whether a member was left out, so that another generation follows. */
    private boolean replacesDeadOrHung(long nowNs) {
        List<Member> members = plan.generation().members();
        List<Liveness.Verdict> verdicts =
                liveness.verdicts(members, members.stream().allMatch(port::isLocal), nowNs);
        if (verdicts.isEmpty()) {
            return false;
        }
        Liveness.Verdict first = verdicts.get(0);
        if (lossNs < 0) {
            lossNs = first.sinceNs();
        }
        verdicts.forEach(verdict -> expel(verdict.member(), verdict.reason()));
        change(ReasonCode.WORKER_LOST.of(first.member().worker(), first.reason()), nowNs);
        return true;
    }

    private void tickRunning(long nowNs) {
        boolean finished = last.isFinishedBy(members());
        if (saves.isRetryDue(nowNs) && (!last.hasBegun() || (finished && history.published() < plan.lastStep()))) {
            change(ReasonCode.SAVE_RETRIED.of(), nowNs);
            return;
        }
        // once the files have all parts of the last checkpoint, the run needs no worker any more
        if (!(finished && saves.isPublishing()) && replacesDeadOrHung(nowNs)) {
            return;
        }
        if (complaints.due(nowNs)) {
            blameOverdue(nowNs);
        } else if (!finished && standsStill()) {
            blameStandstill(nowNs);
        } else {
            reportLongWork(nowNs);
            requestTimedSave(nowNs);
        }
    }

    /** While a member is silent, the verdict on that member comes first. */
    private boolean standsStill() {
        List<Member> members = plan.generation().members();
        return liveness.allHeard(members)
                && standstill.stepStalls(
                        members.stream().map(liveness::activity).toList());
    }

    /** All members are waiting. Their heartbeats say for whom. */
    private void blameStandstill(long nowNs) {
        if (lossNs < 0) {
            lossNs = nowNs - standstill.quietNs();
        }
        for (Member member : plan.generation().members()) {
            StepNotice.Heartbeat beat = beats.get(member);
            complain(
                    member,
                    new StepNotice.Overdue(number, decided + 1, beat == null ? List.of() : beat.missing()),
                    nowNs);
        }
        blameOverdue(nowNs);
    }

    private void reportLongWork(long nowNs) {
        if (nowNs < reportWorkNs) {
            return;
        }
        reportWorkNs = nowNs + 2 * REPORT_WORK_NS;
        Activity busiest = saves.isPublishing() && last.isFinishedBy(members())
                ? Activity.SAVING
                : plan.generation().members().stream()
                        .map(liveness::activity)
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
        Reason doing = busiest == Activity.IDLE ? ReasonCode.ACTIVITY_TRANSFERRING.of() : busiest.reason();
        if (busiest.isWork() || standstill.quietNs() < Standstill.STEP_NS) {
            Reason what = ReasonCode.WORKING.of(Liveness.seconds(nowNs - decidedNs), doing);
            port.event(RunNotice.of(Type.WORKING, number, "", decided, what));
        }
    }

    private void requestTimedSave(long nowNs) {
        long step = saves.timedStep(decided, nowNs);
        if (step >= 0 && nowNs - lastSendNs >= RESEND_NS) {
            lastSendNs = nowNs;
            plan.generation().members().forEach(member -> port.save(member, number, step));
        }
    }

    /** How many the newest generation has. */
    private int members() {
        return plan.generation().members().size();
    }

    private void enter(Phase next, long nowNs) {
        if (next != Phase.WAITING) {
            recovering = false;
        }
        phase = next;
        phaseStartNs = nowNs;
        lastSendNs = nowNs;
    }

    private RunNotice notice(Type type, Member member, Reason why) {
        return RunNotice.of(type, number, member.worker().toString(), accepted(), why);
    }
}
