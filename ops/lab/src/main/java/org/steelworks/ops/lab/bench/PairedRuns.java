package org.steelworks.ops.lab.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs Steelworks and its baselines in turn, so that a change in the machine's load affects all of them. */
final class PairedRuns<S> {
    /** Measures one program once. */
    interface Trial<S> {
        S run() throws IOException;
    }

    private record Series<S>(String name, Trial<S> trial, Function<S, String> summary, List<S> samples) {
        String runOnce() throws IOException {
            S sample = trial.run();
            samples.add(sample);
            return name + " " + summary.apply(sample);
        }
    }

    private final List<Series<?>> series = new ArrayList<>();
    private final Function<S, String> defaultSummary;

    /** Creates a runner that describes each sample in a progress line. */
    PairedRuns(Function<S, String> summary) {
        this.defaultSummary = summary;
    }

    /** Adds a program. Returns the list that {@link #run} fills with its samples. */
    List<S> add(String name, Trial<S> trial) {
        return add(name, trial, defaultSummary);
    }

    /** Adds a program whose samples have another type. */
    <T> List<T> add(String name, Trial<T> trial, Function<T, String> summary) {
        List<T> samples = new ArrayList<>();
        series.add(new Series<>(name, trial, summary, samples));
        return samples;
    }

    /** Adds a baseline if it is installed. Otherwise the returned list stays empty. */
    List<S> addIf(boolean installed, String name, Trial<S> trial) {
        return installed ? add(name, trial) : List.of();
    }

    /** Runs all programs in the order in which they were added, and repeats this {@code repetitions} times. */
    void run(int repetitions, Consumer<String> progress) throws IOException {
        for (int repetition = 1; repetition <= repetitions; repetition++) {
            for (Series<?> program : series) {
                progress.accept("pair " + repetition + " of " + repetitions + ": " + program.runOnce());
            }
        }
    }
}
