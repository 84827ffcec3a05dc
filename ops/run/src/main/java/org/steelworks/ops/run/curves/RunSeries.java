package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;

/** The loss and the gradient norm of every step of a run. Steps that a later chapter supersedes are left out. */
public final class RunSeries {

    private double[] losses = new double[1024];
    private double[] norms = new double[1024];
    private int steps;

    private RunSeries() {}

    /** @param metrics a run's {@code metrics.jsonl} */
    public static RunSeries read(Path metrics) throws IOException {
        RunSeries series = new RunSeries();
        new MetricsTail(metrics).read(() -> {}, series::add);
        return series;
    }

    private void add(StepMetrics step) {
        int index = Math.toIntExact(step.step() - 1);
        if (index >= losses.length) {
            losses = Arrays.copyOf(losses, 2 * index);
            norms = Arrays.copyOf(norms, 2 * index);
        }
        losses[index] = step.value(MetricNames.LOSS);
        norms[index] = step.value(MetricNames.GRAD_NORM);
        steps = index + 1;
    }

    /** Step 1 is at index 0. */
    public double[] losses() {
        return Arrays.copyOf(losses, steps);
    }

    /** Step 1 is at index 0. */
    public double[] gradientNorms() {
        return Arrays.copyOf(norms, steps);
    }
}
