package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;

/** Tracks which members were asked to stop, collects their reports and selects the members of the next generation. */
final class StopRound {
    /** The time of each member's first request. A worker that registers during the round is asked later. */
    private final Map<Member, Long> askedAtNs = new TreeMap<>();

    private final Map<Member, StopReport> reports = new TreeMap<>();

    void begin() {
        askedAtNs.clear();
        reports.clear();
    }

    void asked(Member member, long nowNs) {
        askedAtNs.putIfAbsent(member, nowNs);
    }

    /** Returns how long a member has had to answer, counted from {@code earliestNs} at the earliest. */
    long waitedNs(Member member, long earliestNs, long nowNs) {
        return Math.min(nowNs - askedAtNs.get(member), nowNs - earliestNs);
    }

    boolean isAsked(Member member) {
        return askedAtNs.containsKey(member);
    }

    /** Records the report of a member that was asked. */
    void onReport(Member member, StopReport report) {
        reports.put(member, report);
    }

    /** Removes a member that is gone. The round no longer waits for it and discards its report. */
    void remove(Member member) {
        askedAtNs.remove(member);
        reports.remove(member);
    }

    List<Member> pendingMembers() {
        return askedAtNs.keySet().stream()
                .filter(member -> !reports.containsKey(member))
                .toList();
    }

    boolean isComplete() {
        return !askedAtNs.isEmpty() && reports.size() == askedAtNs.size();
    }

    boolean isEmpty() {
        return reports.isEmpty();
    }

    /** Whether this member and at least one other have answered. */
    boolean canSpare(Member member) {
        return reports.containsKey(member) && reports.size() > 1;
    }

    /**
     * Returns the members whose state contradicts that of the newest generation. A worker can train on after the run has
     * given it up, and a faulty device then reaches the same steps with other weights.
     */
    List<Member> divergedMembers() {
        StopReport newest = reports.values().stream()
                .filter(report -> report.decision() != null)
                .max(Comparator.comparingLong(StopReport::enteredIn))
                .orElse(null);
        return reports.keySet().stream()
                .filter(member -> newest != null
                        && reports.get(member).enteredIn() < newest.enteredIn()
                        && reports.get(member).contradicts(newest.decision()))
                .toList();
    }

    List<StopReport> reports(List<Member> members) {
        return members.stream().map(reports::get).toList();
    }

    /**
     * Selects up to {@code maxMembers} members, preferring members of the previous generation, then workers that have state,
     * then new workers.
     *
     * @param previous the previous generation, or null
     */
    List<Member> selectMembers(int maxMembers, Generation previous) {
        Set<Member> previousMembers = new HashSet<>(previous == null ? List.of() : previous.members());
        List<Member> order = new ArrayList<>(reports.keySet());
        order.sort(Comparator.comparingInt(member -> selectionPriority(member, previousMembers)));
        List<Member> selected = new ArrayList<>(order.subList(0, Math.min(maxMembers, order.size())));
        selected.sort(null);
        return selected;
    }

    private int selectionPriority(Member member, Set<Member> previousMembers) {
        if (previousMembers.contains(member)) {
            return 0;
        }
        return reports.get(member).decided() >= 0 ? 1 : 2;
    }
}
