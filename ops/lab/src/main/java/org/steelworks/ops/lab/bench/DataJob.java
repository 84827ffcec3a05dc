package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A benchmark job in which one program preprocesses, tokenizes or packs a whole corpus. Every run starts in an empty
 * folder.
 */
interface DataJob {
    /**
     * The result of one run.
     *
     * @param seconds the elapsed time
     * @param peakBytes the peak resident memory of the largest process
     * @param output the output digests, computed after the timed part
     */
    record Run(double seconds, long peakBytes, DataOutput output) {}

    Run run(Path folder) throws IOException;

    /**
     * Runs a {@code steel} command, including its start-up in the time.
     *
     * @param cores the allowed cores, in {@code taskset} syntax
     * @param command the command, in which {@code {out}} stands for the output folder
     * @param output reads that folder
     */
    static DataJob steel(String cores, List<String> command, DataOutput.Reader output) {
        return folder -> {
            List<String> pinnedCommand = new ArrayList<>(List.of("taskset", "-c", cores));
            Path out = folder.resolve("out");
            command.forEach(argument -> pinnedCommand.add(argument.replace("{out}", out.toString())));
            long startNs = System.nanoTime();
            ChildRun child = ChildRun.of(pinnedCommand, Map.of(), folder, folder.resolve("steel.log"));
            double seconds = (System.nanoTime() - startNs) / 1e9;
            return new Run(seconds, child.largestPeak(), output.read(out));
        };
    }

    /**
     * Runs two independent jobs concurrently in separate folders. Reports half the slower job's time, so that the rate
     * covers the work of both.
     */
    static DataJob inParallel(DataJob first, DataJob second) {
        return folder -> {
            Path secondFolder = Files.createDirectories(folder.resolve("second"));
            CompletableFuture<Run> secondFuture = CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return second.run(secondFolder);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    },
                    task -> new Thread(task, "bench-second").start());
            Run run;
            try {
                run = first.run(folder);
            } finally {
                // Wait for the second job, because its folder is about to be deleted.
                secondFuture.handle((done, failure) -> done).join();
            }
            Run secondRun = secondFuture.join();
            secondRun.output().differenceFrom(run.output(), "the first").ifPresent(difference -> {
                throw new BenchFailure("the second of two concurrent processes " + difference);
            });
            double seconds = Math.max(run.seconds(), secondRun.seconds());
            return new Run(seconds / 2, Math.max(run.peakBytes(), secondRun.peakBytes()), run.output());
        };
    }

    /** Runs the Python script on one core. The time excludes start-up and imports. */
    static DataJob python(String python, Path script, List<String> arguments, DataOutput.Reader output) {
        return python(python, script, arguments, output, false);
    }

    /**
     * Runs a program through the Python script on one core. The time includes start-up and imports, as for
     * {@code steel}.
     */
    static DataJob pythonWithStartup(String python, Path script, List<String> arguments, DataOutput.Reader output) {
        return python(python, script, arguments, output, true);
    }

    private static DataJob python(
            String python, Path script, List<String> arguments, DataOutput.Reader output, boolean includeStartup) {
        return folder -> {
            Path out = Files.createDirectories(folder.resolve("out"));
            List<String> command = new ArrayList<>(List.of("taskset", "-c", "0", python, script.toString()));
            command.addAll(arguments);
            command.addAll(List.of("--out", out.toString()));
            long startNs = System.nanoTime();
            ChildRun child = ChildRun.of(
                    command,
                    Map.of("OMP_NUM_THREADS", "1", "RAYON_NUM_THREADS", "1"),
                    folder,
                    folder.resolve("python.log"));
            double totalSeconds = (System.nanoTime() - startNs) / 1e9;
            JsonNode result = JSON.readTree(child.lastLine());
            double seconds =
                    includeStartup ? totalSeconds : result.path("seconds").asDouble();
            return new Run(seconds, child.largestPeak(), output.read(out));
        };
    }
}
