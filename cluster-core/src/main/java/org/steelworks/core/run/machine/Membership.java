package org.steelworks.core.run.machine;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/** The workers of a run: which are registered, which are being drained, and which are missing but may still hold state. */
final class Membership {
    private final RunPlanSettings settings;
    private final CoordinatorPort port;
    private final Generations generations;
    private final RunHistory history;
    private final StopRound round;
    private final Liveness liveness;
    private final Notices notices;
    private final Set<Member> registered = new TreeSet<>();
    /** The members that re-registered after a coordinator restart and are still running the recovered generation. */
    private final Set<Member> residents = new HashSet<>();
    /** The workers being drained, each with its reason. They are released after the next checkpoint. */
    private final Map<Member, Reason> leaving = new TreeMap<>();
    /** Members of the newest generation that are still receiving bucket state in the background. */
    private final Set<Member> settling = new HashSet<>();

    private final MissingHolders missing = new MissingHolders();
    /** Whether the registered workers have stopped and lack recorded steps that a missing member may have. */
    private boolean awaitsHolders;

    private Doubt doubt;

    Membership(
            RunPlanSettings settings,
            CoordinatorPort port,
            Generations generations,
            RunHistory history,
            StopRound round,
            Liveness liveness,
            Notices notices) {
        this.settings = settings;
        this.port = port;
        this.generations = generations;
        this.history = history;
        this.round = round;
        this.liveness = liveness;
        this.notices = notices;
    }

    boolean contains(Member member) {
        return registered.contains(member);
    }

    boolean isEmpty() {
        return registered.isEmpty();
    }

    List<Member> all() {
        return List.copyOf(registered);
    }

    int count() {
        return registered.size();
    }

    /** Returns the maximum number of members in a generation. */
    int maxMembers() {
        return Math.min(settings.maxWorkers(), settings.leaves());
    }

    /** Whether the generation is below its maximum size and a spare worker is registered. */
    boolean canGrow() {
        return generations.size() < maxMembers() && registered.size() > generations.size();
    }

    /** Whether enough workers have registered to form a generation. Only the first generation needs more than one. */
    boolean areEnough() {
        return registered.size()
                >= (generations.plan() == null ? Math.min(settings.minWorkers(), settings.leaves()) : 1);
    }

    boolean isAnyWorking() {
        return registered.stream().anyMatch(member -> liveness.activity(member).isWork());
    }

    // ---- joining and leaving

    /** Registered processes of the same worker that were started before this one. */
    List<Member> predecessors(Member member) {
        return registered.stream()
                .filter(older -> older.worker().equals(member.worker()) && older.incarnation() < member.incarnation())
                .toList();
    }

    /** Registers a worker. Returns false if it was already registered. */
    boolean register(Member member) {
        if (missing.resolve(member)) {
            awaitsHolders = false;
        }
        if (!registered.add(member)) {
            liveness.markAlive(member);
            return false;
        }
        liveness.add(member);
        notices.about(Type.JOINED, member, ReasonCode.REGISTERED.of());
        return true;
    }

    /** Removes a lost worker. Returns false if it was not registered. */
    boolean lose(Member member, Reason reason) {
        if (!registered.contains(member)) {
            return false;
        }
        remove(member);
        round.forget(member);
        residents.remove(member);
        notices.about(Type.LOST, member, reason);
        return true;
    }

    /** Expels a worker. A silent worker may only be cut off, so its own node decides whether to kill the process. */
    void expel(Member member, Reason reason) {
        boolean keepsState = doubt == null && !liveness.allResponsive(List.of(member));
        remove(member);
        round.forget(member);
        notices.about(Type.EXPELLED, member, reason);
        if (keepsState) {
            missing.add(member);
            port.expelIfSilent(member, reason);
        } else {
            port.expel(member, reason);
        }
    }

    private void remove(Member member) {
        registered.remove(member);
        liveness.remove(member);
    }

    void releaseAll(Reason reason) {
        registered.forEach(member -> port.release(member, reason.english()));
    }

    // ---- stopping

    void askToStop(Member member) {
        round.asked(member);
        port.stop(member, generations.number());
    }

    /** Records a stop report. State that {@code data} has made obsolete is treated as absent. */
    void onStopped(Member member, StopReport report, DataPlace data) {
        if (generations.isForeign(report.enteredIn())) {
            expel(member, ReasonCode.FOREIGN_STATE.of(report.enteredIn()));
        } else {
            round.answered(member, data.outdates(report) ? StopReport.empty() : report);
        }
    }

    /** Expels workers that have not answered Stop in time, and returns whether there were any. */
    boolean expelSilent(long waitedNs) {
        List<Member> silent = round.silent().stream()
                .filter(member -> liveness.isSilent(member) || waitedNs >= liveness.silenceLimitNs())
                .toList();
        silent.forEach(member -> expel(member, ReasonCode.NO_STOP_ANSWER.of(waitedNs / 1_000_000)));
        return !silent.isEmpty();
    }

    // ---- after a restart of the coordinator

    void addResident(Member member) {
        residents.add(member);
    }

    /**
     * Returns whether every member of the recovered generation has re-registered and is still running that generation.
     */
    boolean areAllResident() {
        return generations.plan() != null && residents.containsAll(generations.members());
    }

    void clearResidents() {
        residents.clear();
    }

    /** Whether every member of the recovered plan has registered, in the same or a later incarnation. */
    boolean allSeen() {
        return generations.members().stream().allMatch(member -> registered.stream()
                .anyMatch(seen -> seen.worker().equals(member.worker()) && seen.incarnation() >= member.incarnation()));
    }

    // ---- draining

    void drain(Member member, Reason reason) {
        leaving.put(member, reason);
    }

    void releaseDrained(Member member) {
        port.release(member, leaving.remove(member).english());
    }

    /** Releases the drained workers once the checkpoint that they waited for is published. */
    void releaseAllDrained() {
        leaving.forEach((member, reason) -> {
            if (registered.contains(member)) {
                remove(member);
                notices.about(Type.LOST, member, reason);
                port.release(member, reason.english());
            }
        });
        leaving.clear();
    }

    /**
     * Returns whether every bucket has a holder that is not being drained. Conservatively false while the next
     * generation is being journalled.
     */
    boolean othersHoldAll() {
        Generation generation = generations.plan().generation();
        return generation.number() == generations.number()
                && generation.holders().stream().allMatch(holders -> Arrays.stream(holders)
                        // A restarted coordinator does not know which members are still receiving state, but a moving
                        // bucket's primary always has it.
                        .limit(holders.length > settings.replicas() ? 1 : holders.length)
                        .mapToObj(generation.members()::get)
                        .anyMatch(holder -> registered.contains(holder)
                                && !leaving.containsKey(holder)
                                && !settling.contains(holder)));
    }

    void expectSettling(Collection<Member> lacking) {
        settling.clear();
        settling.addAll(lacking);
    }

    /** Records that a member has received its state. Returns whether all state transfers are complete. */
    boolean settled(Member member) {
        settling.remove(member);
        return settling.isEmpty();
    }

    // ---- missing holders

    MissingHolders missing() {
        return missing;
    }

    void awaitHolders(boolean await) {
        awaitsHolders = await;
    }

    boolean awaitsHolders() {
        return awaitsHolders && !missing.isEmpty();
    }

    void elapsed(long ns) {
        if (awaitsHolders && !registered.isEmpty()) {
            missing.waited(ns, registered);
        }
    }

    Set<WorkerId> possibleHolders() {
        if (generations.plan() == null || missing.isEmpty() || history.accepted() <= history.published()) {
            return Set.of();
        }
        Set<WorkerId> holders = new HashSet<>(missing.workers());
        generations.members().forEach(member -> holders.add(member.worker()));
        return holders;
    }

    Reason holderWaitReason() {
        return ReasonCode.AWAITS_HOLDERS.of(
                Liveness.seconds(MissingHolders.WAIT_NS),
                missing.workers().stream().map(WorkerId::toString).collect(Collectors.joining(", ")),
                history.accepted());
    }

    // ---- suspect state

    /** Returns the pending rollback, or null if no replicas have diverged in this chapter. */
    Doubt doubt() {
        return doubt;
    }

    /** Schedules a rollback because a member's replica differs from the primary's, and returns the reason. */
    Reason distrust(Member member, StepNotice.Differs notice) {
        Member primary = generations.members().get(notice.primary());
        long trusted = Math.max(0, notice.step() - settings.weightsDigestEvery());
        Reason reason = ReasonCode.WEIGHTS_DIFFER.of(
                member.worker(), primary.worker(), notice.bucket(), notice.step(), trusted);
        notices.about(Type.DIFFERS, member, reason);
        // The state may have been corrupted between that comparison and the save of the same step.
        doubt = new Doubt(Math.max(0, trusted - 1), reason, List.of(member, primary));
        return reason;
    }

    /**
     * Discards all in-memory state, leaving only the checkpoints. Suspect workers are restarted and the others are
     * released.
     */
    void discardState() {
        for (Member member : List.copyOf(registered)) {
            if (doubt.members().contains(member)) {
                expel(member, doubt.reason());
            } else {
                remove(member);
                port.release(member, doubt.reason().english());
            }
        }
        doubt = null;
    }
}
