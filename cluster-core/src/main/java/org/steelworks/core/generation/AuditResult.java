package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;

/**
 * The comparison of all members' {@link AuditDigests}. Members are given by their indices.
 *
 * @param involved the members that computed something on which there is no agreement
 * @param suspects the members of which each could have caused all disagreements alone
 * @param outvoted how many results differed from those of two or more others who agree
 * @param otherWeights the members whose weights differ from the most common ones
 */
public record AuditResult(List<Integer> involved, List<Integer> suspects, int outvoted, List<Integer> otherWeights) {
    public AuditResult {
        involved = List.copyOf(involved);
        suspects = List.copyOf(suspects);
        otherWeights = List.copyOf(otherWeights);
    }

    /** One member's result for a task that several members computed. */
    private record Vote(int member, Digest128 digest) {}

    public boolean isClean() {
        return involved.isEmpty() && otherWeights.isEmpty();
    }

    /** @param checked the {@link AuditAssignment} */
    public static AuditResult of(List<AuditDigests> digests, List<List<Integer>> checked) {
        List<Integer> otherWeights = dissenters(votesOfAll(digests, AuditDigests::weights));
        // A faulty primary sends its wrong weights to most members, who would then outvote a healthy replica's holder.
        List<List<Vote>> tasks = otherWeights.isEmpty() ? votesByRange(digests, checked) : new ArrayList<>();
        IntStream.range(0, digests.get(0).probes().size())
                .forEach(probe ->
                        tasks.add(votesOfAll(digests, member -> member.probes().get(probe))));

        Set<Integer> involved = new TreeSet<>();
        Set<Integer> suspects = new TreeSet<>();
        int outvoted = 0;
        for (List<Vote> votes : tasks) {
            List<Integer> dissenters = dissenters(votes);
            if (dissenters.isEmpty()) {
                continue;
            }
            boolean hasMajority = votes.size() > 2 && dissenters.size() == 1;
            List<Integer> parties =
                    hasMajority ? dissenters : votes.stream().map(Vote::member).toList();
            if (involved.isEmpty()) {
                suspects.addAll(parties);
            }
            suspects.retainAll(dissenters.size() == 1 ? parties : List.<Integer>of());
            involved.addAll(parties);
            outvoted += hasMajority ? 1 : 0;
        }
        return new AuditResult(List.copyOf(involved), List.copyOf(suspects), outvoted, otherWeights);
    }

    private static List<Vote> votesOfAll(List<AuditDigests> digests, Function<AuditDigests, Digest128> task) {
        return IntStream.range(0, digests.size())
                .mapToObj(member -> new Vote(member, task.apply(digests.get(member))))
                .toList();
    }

    private static List<List<Vote>> votesByRange(List<AuditDigests> digests, List<List<Integer>> checked) {
        List<List<Vote>> byRange = new ArrayList<>();
        votesOfAll(digests, member -> member.ranges().get(0))
                .forEach(own -> byRange.add(new ArrayList<>(List.of(own))));
        for (int member = 0; member < digests.size(); member++) {
            List<Integer> owners = checked.get(member);
            for (int i = 0; i < owners.size(); i++) {
                byRange.get(owners.get(i))
                        .add(new Vote(member, digests.get(member).ranges().get(i + 1)));
            }
        }
        return byRange;
    }

    private static List<Integer> dissenters(List<Vote> votes) {
        Map<Digest128, Long> counts =
                votes.stream().collect(Collectors.groupingBy(Vote::digest, Collectors.counting()));
        Digest128 common = Collections.max(votes, Comparator.comparing(vote -> counts.get(vote.digest())))
                .digest();
        return votes.stream()
                .filter(vote -> !vote.digest().equals(common))
                .map(Vote::member)
                .toList();
    }
}
