package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.io.Disk;

/**
 * Writes one SVG file for each metric of a run. Each file is replaced atomically.
 */
public final class RunPlots {
    private RunPlots() {}

    /**
     * Plots the given steps.
     *
     * @param folder {@code plots} in the run folder; created if missing
     */
    public static void write(Path folder, List<StepMetrics> points) throws IOException {
        for (String metric : MetricNames.of(points)) {
            String name = metric.equals(MetricNames.LR) ? "learning_rate" : metric;
            write(
                    folder,
                    name,
                    new LineChart.Curve(name.replace('_', ' ') + " over steps", StepMetrics.series(points, metric)));
        }
    }

    /**
     * Plots one curve.
     *
     * @param name the file name without its extension
     */
    public static void write(Path folder, String name, LineChart.Curve curve) throws IOException {
        Disk.createInExisting(folder);
        Disk.replace(folder.resolve(name + ".svg"), new LineChart(curve).standalone());
    }
}
