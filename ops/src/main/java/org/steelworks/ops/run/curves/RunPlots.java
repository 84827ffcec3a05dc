package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.io.Disk;

/**
 * Writes a run's {@code loss.svg}, {@code learning_rate.svg} and, after the first validation,
 * {@code validation_loss.svg}. Each file is replaced atomically.
 */
public final class RunPlots {
    private RunPlots() {}

    /**
     * Plots the given steps.
     *
     * @param folder {@code plots} in the run folder; created if missing
     */
    public static void write(Path folder, List<StepMetrics> points) throws IOException {
        Files.createDirectories(folder);
        write(folder.resolve("loss.svg"), new LineChart.Curve("loss over steps", points, StepMetrics::loss));
        write(
                folder.resolve("learning_rate.svg"),
                new LineChart.Curve("learning rate over steps", points, StepMetrics::lr));
        List<StepMetrics> validated = StepMetrics.validations(points);
        if (!validated.isEmpty()) {
            write(
                    folder.resolve("validation_loss.svg"),
                    new LineChart.Curve("validation loss over steps", validated, StepMetrics::validationLoss));
        }
    }

    /**
     * Plots an additional curve.
     *
     * @param name the file name without its extension
     */
    public static void write(Path folder, String name, LineChart.Curve curve) throws IOException {
        Files.createDirectories(folder);
        write(folder.resolve(name + ".svg"), curve);
    }

    private static void write(Path file, LineChart.Curve curve) throws IOException {
        Disk.replace(file, new LineChart(curve, List.of()).standalone());
    }
}
