package org.steelworks.ops.lab.drill;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.ops.lab.drill.StepClock.ObservedStep;

/**
 * A breakdown of a campaign's wall time, in seconds.
 *
 * @param useful the time that its steps would take without faults, based on undisturbed steps with the same worker
 *     count
 * @param slowdown the extra time that the steps took
 * @param stalled the remainder, spent detecting faults, forming generations and replaying steps
 */
public record TimeBudget(double useful, double slowdown, double stalled) {
    /**
     * How long steps count as disturbed after a fault. Restarted processes slow the others while they start up and
     * JIT-compile.
     */
    private static final double DISTURBED_SECONDS = 60;
    /** The minimum number of undisturbed steps for a reliable mean. */
    private static final int MIN_UNDISTURBED_STEPS = 10;
    /** The number of steps to ignore at the start of a generation, while members warm up or copy state. */
    static final int WARMUP_STEPS = 3;

    /**
     * Computes the breakdown.
     *
     * @param warmSeconds the time from which steps may serve as the reference, at or before the campaign's start
     * @param fromSeconds the campaign's start
     * @param faults the campaign's faults; skipped ones are ignored
     */
    public static TimeBudget of(
            List<ObservedStep> steps,
            double warmSeconds,
            double fromSeconds,
            double toSeconds,
            List<FaultOutcome> faults) {
        Map<Integer, List<ObservedStep>> undisturbed =
                byWorkers(undisturbed(between(steps, warmSeconds, toSeconds), faults));
        double useful = 0;
        double slowdown = 0;
        for (List<ObservedStep> group :
                byWorkers(between(steps, fromSeconds, toSeconds)).values()) {
            double referenceSeconds =
                    referenceSeconds(undisturbed.getOrDefault(group.get(0).workers(), List.of()), group);
            useful += referenceSeconds * group.size();
            slowdown += group.stream()
                    .filter(step -> step.seconds() > 0)
                    .mapToDouble(step -> step.seconds() - referenceSeconds)
                    .sum();
        }
        double totalSeconds = toSeconds - fromSeconds;
        useful = Math.min(useful, totalSeconds);
        slowdown = Math.max(0, Math.min(slowdown, totalSeconds - useful));
        return new TimeBudget(useful, slowdown, totalSeconds - useful - slowdown);
    }

    /** Returns the total time. */
    public double seconds() {
        return useful + slowdown + stalled;
    }

    /** Returns the effective training time ratio (goodput): useful time divided by total time. */
    public double goodput() {
        return useful / seconds();
    }

    private static List<ObservedStep> between(List<ObservedStep> steps, double fromSeconds, double toSeconds) {
        return steps.stream()
                .filter(step -> step.atSeconds() > fromSeconds && step.atSeconds() <= toSeconds)
                .toList();
    }

    private static Map<Integer, List<ObservedStep>> byWorkers(List<ObservedStep> steps) {
        return steps.stream().collect(Collectors.groupingBy(ObservedStep::workers));
    }

    private static List<ObservedStep> undisturbed(List<ObservedStep> steps, List<FaultOutcome> faults) {
        List<ObservedStep> undisturbed = new ArrayList<>();
        for (int i = WARMUP_STEPS; i < steps.size(); i++) {
            ObservedStep step = steps.get(i);
            boolean warm = steps.get(i - WARMUP_STEPS).generation() == step.generation();
            if (warm && step.seconds() > 0 && faults.stream().noneMatch(fault -> disturbs(fault, step))) {
                undisturbed.add(step);
            }
        }
        return undisturbed;
    }

    private static boolean disturbs(FaultOutcome fault, ObservedStep step) {
        return fault.skipReason().isEmpty()
                && fault.startSeconds() <= step.atSeconds()
                && fault.startSeconds() + DISTURBED_SECONDS > step.atSeconds() - step.seconds();
    }

    /**
     * Returns the mean duration of undisturbed steps. With too few of them, it uses the median of all steps, which
     * overestimates useful time.
     */
    private static double referenceSeconds(List<ObservedStep> undisturbed, List<ObservedStep> all) {
        return undisturbed.size() >= MIN_UNDISTURBED_STEPS
                ? undisturbed.stream()
                        .mapToDouble(ObservedStep::seconds)
                        .average()
                        .orElseThrow()
                : all.stream().mapToDouble(ObservedStep::seconds).sorted().toArray()[all.size() / 2];
    }
}
