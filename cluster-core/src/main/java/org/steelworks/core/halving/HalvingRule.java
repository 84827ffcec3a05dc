package org.steelworks.core.halving;

import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Decides the rounds of one sweep. A round is decided once every point is submitted, and has reached the round, failed or
 * left. Settings are ranked by the mean cost of their seeds, and then by their number, so no order of arrival matters.
 *
 * <p>A round also counts the points that it has already judged. It therefore gives the same verdicts again if a recovered
 * journal has only some of them.
 */
public final class HalvingRule {
    public record Verdict(boolean kept, Reason reason) {}

    /** @param waits the reason of each point that waits and gets no verdict */
    public record Decision(Map<JobId, Verdict> verdicts, Map<JobId, Reason> waits) {}

    /**
     * @param flawed whether a seed has failed or has no finite cost
     * @param mean over the other seeds
     */
    private record Setting(int number, boolean flawed, double mean) {}

    private static final Comparator<Setting> BEST_FIRST = Comparator.comparing(Setting::flawed)
            .thenComparingDouble(Setting::mean)
            .thenComparingInt(Setting::number);

    private HalvingRule() {}

    /** @param deleted the sweep's points whose jobs were deleted */
    public static Decision decide(Map<JobId, Contender> jobs, Collection<SweepPoint> deleted) {
        Decision decision = new Decision(new LinkedHashMap<>(), new LinkedHashMap<>());
        List<Contender> competing =
                jobs.values().stream().filter(Contender::competes).toList();
        OptionalInt earliest = competing.stream().mapToInt(Contender::round).min();
        if (earliest.isEmpty()) {
            return decision;
        }
        int round = earliest.getAsInt();
        SweepPoint any = competing.get(0).point();
        long unsubmitted = unsubmitted(jobs.values(), deleted);
        boolean complete =
                unsubmitted <= 0 && competing.stream().allMatch(each -> each.waits() || each.round() > round);
        List<Integer> ranking = complete ? rank(jobs.values(), round) : List.of();
        jobs.forEach((job, contender) -> {
            if (contender.waits() && complete && contender.round() == round) {
                decision.verdicts().put(job, verdict(contender, ranking));
            } else if (contender.waits()) {
                decision.waits()
                        .put(
                                job,
                                unsubmitted > 0
                                        ? ReasonCode.HALVING_INCOMPLETE.of(unsubmitted, any.sweep())
                                        : ReasonCode.HALVING_WAITS.of(countBehind(competing, contender)));
            }
        });
        return decision;
    }

    /** The number of a sweep's points that have neither a job nor a deleted one. */
    static long unsubmitted(Collection<Contender> jobs, Collection<SweepPoint> deleted) {
        List<SweepPoint> known = Stream.concat(jobs.stream().map(Contender::point), deleted.stream())
                .toList();
        return known.getFirst().points()
                - known.stream().map(SweepPoint::index).distinct().count();
    }

    /** Returns the round, counted from 1, if this is the reason of a dropped job. */
    public static @Nullable Integer droppedIn(Reason reason) {
        String round =
                reason.is(ReasonCode.HALVING_DROPPED) && !reason.arguments().isEmpty()
                        ? reason.arguments().get(0).literal()
                        : "";
        return round.matches("[0-9]{1,9}") ? Integer.valueOf(round) : null;
    }

    private static long countBehind(List<Contender> competing, Contender waiting) {
        return competing.stream()
                .filter(other -> other.costs().size() < waiting.costs().size())
                .count();
    }

    private static List<Integer> rank(Collection<Contender> all, int round) {
        Map<Integer, List<Double>> costs = all.stream()
                .filter(each -> each.takesPartIn(round))
                .collect(Collectors.groupingBy(
                        each -> each.point().setting(),
                        Collectors.mapping(each -> each.costIn(round), Collectors.toList())));
        return costs.entrySet().stream()
                .map(entry -> setting(entry.getKey(), entry.getValue()))
                .sorted(BEST_FIRST)
                .map(Setting::number)
                .toList();
    }

    private static Setting setting(int number, List<Double> costs) {
        // Sorting fixes the order of the sum.
        List<Double> finite =
                costs.stream().filter(cost -> cost < Contender.WORST).sorted().toList();
        double sum = finite.stream().reduce(0.0, Double::sum);
        return new Setting(
                number, finite.size() < costs.size(), finite.isEmpty() ? Contender.WORST : sum / finite.size());
    }

    private static Verdict verdict(Contender contender, List<Integer> ranking) {
        HalvingSchedule schedule = contender.point().schedule();
        int rank = ranking.indexOf(contender.point().setting()) + 1;
        int kept = schedule.keptOf(ranking.size());
        ReasonCode code = rank <= kept ? ReasonCode.HALVING_KEPT : ReasonCode.HALVING_DROPPED;
        return new Verdict(rank <= kept, code.of(contender.round() + 1, schedule.rounds(), rank, ranking.size(), kept));
    }
}
