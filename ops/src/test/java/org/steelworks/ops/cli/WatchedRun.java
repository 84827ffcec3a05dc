package org.steelworks.ops.cli;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.steelworks.ops.lab.drill.StepClock;

/** Measures how a run recovers from injected faults. It polls for new steps while a caller waits. Not thread-safe. */
public final class WatchedRun {
    /** The number of steps in one generation after which state transfers are over and timeouts are short again. */
    private static final int STEADY_STEPS = 12;

    private final List<TrainedRun> runCopies;
    private final StepClock clock;
    private final long startNs = System.nanoTime();
    private final List<String> notes = new ArrayList<>();
    private double faultAtSeconds;
    private long generationAtFault;
    private int eventsOffsetAtFault;

    public WatchedRun(List<TrainedRun> runCopies) {
        this.runCopies = runCopies;
        this.clock = new StepClock(runCopies.stream().map(TrainedRun::dir).toArray(Path[]::new));
    }

    public double now() {
        return (System.nanoTime() - startNs) / 1e9;
    }

    public long step() {
        return clock.lastStep();
    }

    /** Marks the time of a fault. Later timings and events are relative to this mark. */
    public void markFault() throws IOException {
        eventsOffsetAtFault = allEvents().length();
        clock.poll(now());
        faultAtSeconds = now();
        generationAtFault = clock.generation();
    }

    /** Returns the events since the mark. */
    public String events() throws IOException {
        String all = allEvents();
        return all.substring(Math.min(all.length(), eventsOffsetAtFault));
    }

    /** Whether the given node currently streams the run's training data. */
    public boolean isFedBy(String node) throws IOException {
        String all = allEvents();
        return all.lastIndexOf("training data comes from " + node) == all.lastIndexOf("training data comes from ");
    }

    private String allEvents() throws IOException {
        String longest = "";
        for (TrainedRun copy : runCopies) {
            Path file = copy.dir().resolve("events.jsonl");
            String text = Files.exists(file) ? Files.readString(file) : "";
            longest = text.length() > longest.length() ? text : longest;
        }
        return longest;
    }

    public void pollUntil(String description, Callable<Boolean> condition) {
        // A run first waits two minutes for a missing machine that may hold its newest state.
        await(description)
                .atMost(LabRun.TIMEOUT.plusMinutes(2))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    clock.poll(now());
                    return condition.call();
                });
    }

    /** Waits for a condition, and records the time since the mark. */
    public void awaitAndTime(String description, Callable<Boolean> condition) {
        pollUntil(description, condition);
        note("%s after %.2f s", description, now() - faultAtSeconds);
    }

    /** Waits for the first new step of a generation that started after the mark. */
    public void awaitRecovery() {
        awaitAndTime("next step", () -> clock.generation() > generationAtFault);
    }

    public void awaitEvent(String text) {
        pollUntil("an event with " + text, () -> events().contains(text));
    }

    /** Waits until the given number of seconds have passed since the mark. */
    public void awaitSecondsAfterMark(double seconds) {
        pollUntil("the fault's end", () -> now() >= faultAtSeconds + seconds);
    }

    /** Waits for {@link #STEADY_STEPS} more steps in one generation with the given worker count. */
    public void awaitSteadyTraining(int workers) {
        long startStep = step();
        pollUntil(workers + " workers train", () -> {
            List<StepClock.ObservedStep> steps = clock.steps();
            if (step() < startStep + STEADY_STEPS) {
                return false;
            }
            StepClock.ObservedStep first = steps.get(steps.size() - STEADY_STEPS);
            return first.workers() == workers && first.generation() == clock.generation();
        });
    }

    /**
     * Records and returns the longest step since the mark, in seconds. Uses the workers' timings, because they may keep
     * training while no steps are being recorded.
     */
    public double noteLongestStep() {
        List<StepClock.ObservedStep> stepsSinceFault = clock.steps().stream()
                .filter(step -> step.atSeconds() > faultAtSeconds)
                .toList();
        double longest = stepsSinceFault.stream()
                .mapToDouble(StepClock.ObservedStep::seconds)
                .max()
                .orElse(Double.NaN);
        note("%d steps in %.1f s, the longest %.2f s", stepsSinceFault.size(), now() - faultAtSeconds, longest);
        return longest;
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private void note(String format, Object... values) {
        notes.add(String.format(Locale.ROOT, format, values));
    }

    /** Returns the notes since the last report, plus the longest gap between recorded steps after {@code fromSeconds}. */
    public String report(double fromSeconds) {
        double longest = 0;
        double previousStepSeconds = fromSeconds;
        for (StepClock.ObservedStep step : clock.steps()) {
            if (step.atSeconds() > fromSeconds) {
                longest = Math.max(longest, step.atSeconds() - previousStepSeconds);
                previousStepSeconds = step.atSeconds();
            }
        }
        note("longest pause %.2f s in %.0f s", longest, now() - fromSeconds);
        String all = String.join("; ", notes);
        notes.clear();
        return all;
    }
}
