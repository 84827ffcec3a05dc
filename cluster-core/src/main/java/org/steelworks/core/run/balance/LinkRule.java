package org.steelworks.core.run.balance;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.progress.InflowMeter.Inflow;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Detects machines with a slow link. A link is slow when it carries at most a quarter of the usual rate, and the time
 * that this costs makes the steps slow in the sense of {@link StragglerRule}. The usual rate is the median of all
 * machines. Two machines have only one path, so they are compared with the best rate that the run has had, and are
 * slow together.
 */
public final class LinkRule {
    private static final double SLOW_FACTOR = 4;

    /** A starved CPU also moves bytes slowly, so a link must be this many times slower than its machine's leaves. */
    private static final double DEVICE_MARGIN = 2;

    /** Socket buffers hide the duration of a few bytes, so a rate must rest on this part of a machine's traffic. */
    private static final double MIN_SHARE = 0.2;

    /** The traffic of one direction of a link during a report. */
    private record Load(double bytes, double bytesPerNs) {
        static final Load NONE = new Load(0, Double.POSITIVE_INFINITY);

        /** The best rate that the quickest flows reach together. The others may have a slow link at their far end. */
        static Load of(Collection<Inflow> flows) {
            double total = flows.stream().mapToLong(Inflow::bytes).sum();
            double bytes = 0;
            double best = 0;
            for (Inflow flow :
                    flows.stream().sorted(Comparator.comparingLong(Inflow::ns)).toList()) {
                bytes += flow.bytes();
                best = bytes >= MIN_SHARE * total ? Math.max(best, bytes / Math.max(1, flow.ns())) : 0;
            }
            return total == 0 ? NONE : new Load(total, best);
        }
    }

    private final StragglerRule<String> verdicts = new StragglerRule<>();
    private final Map<String, Reason> reasons = new HashMap<>();
    private final Deque<Double> recentRates = new ArrayDeque<>();
    private List<String> names = List.of();
    private double bestRate;
    private double bestLeafNs = Double.POSITIVE_INFINITY;

    /**
     * Takes all members' reports for the same steps, and returns the machines that became slow or steady.
     *
     * @param exchangeNs the time per step in which no member computed or waited for its inputs
     */
    public List<String> onReports(List<Member> members, List<StepNotice.Computed> reports, long exchangeNs) {
        List<String> current = members.stream()
                .map(member -> member.worker().node())
                .distinct()
                .toList();
        if (!current.equals(names)) {
            names = current;
            names.forEach(verdicts::measureAgain);
        }
        Machines machines = Machines.of(members);
        List<Load> loads = slowerDirections(machines, reports);
        double usualRate = loads.stream().mapToDouble(Load::bytesPerNs).sorted().toArray()[loads.size() / 2];
        if (Double.isInfinite(usualRate)) {
            return List.of();
        }
        double[] leafNs = new double[names.size()];
        for (int member = 0; member < members.size(); member++) {
            LeafEffort effort = reports.get(member).effort();
            leafNs[machines.of(member)] =
                    Math.max(leafNs[machines.of(member)], (double) effort.busyNs() / effort.leaves());
        }
        double usualLeafNs = Arrays.stream(leafNs).sorted().toArray()[(leafNs.length - 1) / 2];
        remember(usualRate, usualLeafNs);
        if (names.size() == 2) {
            usualRate = bestRate;
            usualLeafNs = bestLeafNs;
            Arrays.fill(leafNs, Math.max(leafNs[0], leafNs[1]));
        }
        List<String> changed = new ArrayList<>();
        int steps = reports.get(0).steps();
        double stepNs = (double) reports.get(0).stepNs() / steps;
        for (int machine = 0; machine < names.size(); machine++) {
            Load load = loads.get(machine);
            double delayNs = 0;
            if (usualRate / load.bytesPerNs >= Math.max(SLOW_FACTOR, DEVICE_MARGIN * leafNs[machine] / usualLeafNs)) {
                delayNs = Math.min(exchangeNs, (load.bytes / load.bytesPerNs - load.bytes / usualRate) / steps);
                reasons.put(names.get(machine), describe(machine, load.bytesPerNs, usualRate));
            }
            if (verdicts.update(names.get(machine), stepNs / Math.max(1, stepNs - delayNs), delayNs)) {
                changed.add(names.get(machine));
            }
        }
        return changed;
    }

    private static List<Load> slowerDirections(Machines machines, List<StepNotice.Computed> reports) {
        List<List<Inflow>> sent = Stream.<List<Inflow>>generate(ArrayList::new)
                .limit(machines.count())
                .toList();
        List<Load> loads = new ArrayList<>();
        for (int machine = 0; machine < machines.count(); machine++) {
            // The workers of a machine receive at the same time.
            Map<Integer, Inflow> received = Arrays.stream(machines.members(machine))
                    .mapToObj(reports::get)
                    .flatMap(report -> report.inflows().stream())
                    .collect(Collectors.toMap(
                            Inflow::machine,
                            flow -> flow,
                            (a, b) -> new Inflow(a.machine(), a.bytes() + b.bytes(), Math.max(a.ns(), b.ns()))));
            received.forEach((sender, flow) -> sent.get(sender).add(flow));
            loads.add(Load.of(received.values()));
        }
        for (int machine = 0; machine < machines.count(); machine++) {
            Load outbound = Load.of(sent.get(machine));
            if (outbound.bytesPerNs < loads.get(machine).bytesPerNs) {
                loads.set(machine, outbound);
            }
        }
        return loads;
    }

    /** Only a rate that has lasted for several reports can become the best. */
    private void remember(double rate, double leafNs) {
        bestLeafNs = Math.min(bestLeafNs, leafNs);
        recentRates.add(rate);
        if (recentRates.size() == StragglerRule.REQUIRED_REPORTS) {
            bestRate = Math.max(bestRate, Collections.min(recentRates));
            recentRates.remove();
        }
    }

    private Reason describe(int machine, double rate, double usualRate) {
        return names.size() == 2
                ? ReasonCode.SLOW_PATH.of(names.get(0), names.get(1), megabits(rate), megabits(usualRate))
                : ReasonCode.SLOW_LINK.of(names.get(machine), megabits(rate), megabits(usualRate));
    }

    private static String megabits(double bytesPerNs) {
        return new BigDecimal(bytesPerNs * 8000, new MathContext(2)).toPlainString();
    }

    /** The slow machines, each with the factor by which its link lengthens a step. */
    public StragglerRule<String> verdicts() {
        return verdicts;
    }

    /** States the rates of a slow machine. */
    public Reason reason(String machine) {
        return reasons.getOrDefault(machine, Reason.NONE);
    }
}
