package org.steelworks.ops.lab.drill;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.ops.lab.drill.StepClock.Seen;

/**
 * Where the time of a campaign went, in seconds.
 *
 * @param useful what its steps take without faults: each as long as calm ones with as many workers on average
 * @param slower what they took beyond that
 * @param stalled the rest, in which no step that counts was under way: a fault is found, a generation forms, steps are replayed
 */
public record TimeBudget(double useful, double slower, double stalled) {
    /** Processes that a fault ended start again and compile their code meanwhile, which slows the others down. */
    private static final double UNCALM_SECONDS = 60;
    /** Fewer say too little. */
    private static final int CALM_STEPS = 10;
    /** The first ones of a generation have members that are cold, or still copy state. */
    static final int COLD_STEPS = 3;

    /**
     * Takes stock.
     *
     * @param warmSeconds from when steps say what is usual; at or before the campaign's begin
     * @param fromSeconds when the campaign began
     * @param faults of the campaign; those that were passed over change nothing
     */
    public static TimeBudget of(
            List<Seen> steps, double warmSeconds, double fromSeconds, double toSeconds, List<Observed> faults) {
        Map<Integer, List<Seen>> calm = byWorkers(calm(between(steps, warmSeconds, toSeconds), faults));
        double useful = 0;
        double slower = 0;
        for (List<Seen> some : byWorkers(between(steps, fromSeconds, toSeconds)).values()) {
            double usual = usual(calm.getOrDefault(some.get(0).workers(), List.of()), some);
            useful += usual * some.size();
            slower += some.stream()
                    .filter(step -> step.seconds() > 0)
                    .mapToDouble(step -> step.seconds() - usual)
                    .sum();
        }
        double all = toSeconds - fromSeconds;
        useful = Math.min(useful, all);
        slower = Math.max(0, Math.min(slower, all - useful));
        return new TimeBudget(useful, slower, all - useful - slower);
    }

    /** All of the time. */
    public double seconds() {
        return useful + slower + stalled;
    }

    /** Effective training time: the share that was useful. */
    public double effective() {
        return useful / seconds();
    }

    private static List<Seen> between(List<Seen> steps, double fromSeconds, double toSeconds) {
        return steps.stream()
                .filter(step -> step.atSeconds() > fromSeconds && step.atSeconds() <= toSeconds)
                .toList();
    }

    private static Map<Integer, List<Seen>> byWorkers(List<Seen> steps) {
        return steps.stream().collect(Collectors.groupingBy(Seen::workers));
    }

    private static List<Seen> calm(List<Seen> steps, List<Observed> faults) {
        List<Seen> calm = new ArrayList<>();
        for (int i = COLD_STEPS; i < steps.size(); i++) {
            Seen step = steps.get(i);
            boolean warm = steps.get(i - COLD_STEPS).generation() == step.generation();
            if (warm && step.seconds() > 0 && faults.stream().noneMatch(fault -> disturbs(fault, step))) {
                calm.add(step);
            }
        }
        return calm;
    }

    private static boolean disturbs(Observed fault, Seen step) {
        return fault.note().isEmpty()
                && fault.beganSeconds() <= step.atSeconds()
                && fault.beganSeconds() + UNCALM_SECONDS > step.atSeconds() - step.seconds();
    }

    /** The mean of calm steps. Where they are few, the median of all, which flatters a campaign that was never calm. */
    private static double usual(List<Seen> calm, List<Seen> all) {
        return calm.size() >= CALM_STEPS
                ? calm.stream().mapToDouble(Seen::seconds).average().orElseThrow()
                : all.stream().mapToDouble(Seen::seconds).sorted().toArray()[all.size() / 2];
    }
}
