package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.Disk;

/**
 * Writes one SVG file for each metric of a run. Each file is replaced atomically.
 */
public final class RunPlots {
    /** About one interval for each pixel. With more, the index would read the file again for each plot. */
    private static final MetricsIndex.Window WHOLE_RUN =
            new MetricsIndex.Window(CurveAxis.STEP, Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY, 512);

    private RunPlots() {}

    /**
     * Plots the extremes of each metric. A metric that is always null gets a plot only if it is a main one.
     *
     * @param folder {@code plots} in the run folder; created if missing
     */
    static void write(Path folder, MetricsIndex index) throws IOException {
        List<String> metrics = index.latest().values().keySet().stream()
                .filter(MetricNames::isSafe)
                .toList();
        for (Map.Entry<String, List<CurvePoint>> curve :
                index.curves(WHOLE_RUN, metrics).points().entrySet()) {
            String metric = curve.getKey();
            List<LineChart.Point> points = curve.getValue().stream()
                    .map(point -> new LineChart.Point(point.step(), point.value()))
                    .toList();
            if (MetricNames.isMain(metric) || points.stream().anyMatch(point -> !Double.isNaN(point.value()))) {
                String name = metric.equals(MetricNames.LR) ? "learning_rate" : metric;
                write(folder, name, new LineChart.Curve(name.replace('_', ' ') + " over steps", points));
            }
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
