package org.steelworks.core.run.machine;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;

/** Tracks the current generation, the one being journalled, and their numbers. */
final class Generations {
    /** Members that have answered the current plan with Ready. */
    private final Set<Member> ready = new HashSet<>();

    private Set<Member> memberSet = Set.of();
    private long number;
    private long journalled;
    /** State from generations up to this one belongs to an earlier chapter, or was discarded in a takeover. */
    private long previousChapterLastGeneration;

    private GenerationPlan plan;
    private GenerationPlan pending;
    private Reason pendingReason;

    /** Number of the newest generation formed or being formed. */
    long number() {
        return number;
    }

    /** Number of the newest generation whose plan is durable. */
    long journalled() {
        return journalled;
    }

    /** Returns the current plan, or null before the first generation. */
    GenerationPlan plan() {
        return plan;
    }

    List<Member> members() {
        return plan.generation().members();
    }

    int size() {
        return members().size();
    }

    boolean includes(Member member) {
        return memberSet.contains(member);
    }

    boolean pendingIncludes(Member member) {
        return pending != null && pending.generation().indexOf(member) >= 0;
    }

    /** Whether {@code generation} is the current one and no newer one has been planned. */
    boolean isNewest(long generation) {
        return plan != null && generation == number && plan.generation().number() == number;
    }

    /** Whether state from {@code generation} comes from another cluster or from an earlier chapter. */
    boolean isForeign(long generation) {
        return generation > number || (generation > 0 && generation <= previousChapterLastGeneration);
    }

    void recover(GenerationPlan journalledPlan) {
        setPlan(journalledPlan);
        number = journalledPlan.generation().number();
        journalled = number;
    }

    void skipTo(long last) {
        number = last;
        journalled = last;
    }

    private void setPlan(GenerationPlan current) {
        plan = current;
        memberSet = new HashSet<>(members());
    }

    void closeChapterAt(long generation) {
        previousChapterLastGeneration = Math.max(previousChapterLastGeneration, generation);
    }

    long nextNumber() {
        return ++number;
    }

    void propose(GenerationPlan next, Reason reason) {
        pending = next;
        pendingReason = reason;
    }

    void dropPending() {
        pending = null;
    }

    /** Records that a plan is durable, and returns whether it is the pending one. */
    boolean onJournaled(long generation) {
        journalled = Math.max(journalled, generation);
        return pending != null && pending.generation().number() == generation;
    }

    /** Makes the pending plan current, and returns why it was formed. */
    Reason commit() {
        setPlan(pending);
        ready.clear();
        pending = null;
        return pendingReason;
    }

    /** Sends the current plan to the members that are not ready yet. */
    void sendPlan(CoordinatorPort port) {
        notReady().forEach(member -> port.sendPlan(member, plan));
    }

    void onReady(Member member) {
        ready.add(member);
    }

    boolean areAllReady() {
        return ready.size() == size();
    }

    List<Member> notReady() {
        return members().stream().filter(member -> !ready.contains(member)).toList();
    }
}
