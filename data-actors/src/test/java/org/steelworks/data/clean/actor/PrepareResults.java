package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.steelworks.data.clean.flow.PrepareReport;

/** Reads the outcome and output files of a preprocessing job. */
final class PrepareResults {
    private PrepareResults() {}

    /** Waits for the report, or throws the job's failure. */
    static PrepareReport awaitReport(PrepareRun run) throws Exception {
        try {
            return run.report().toCompletableFuture().get(60, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw (Exception) e.getCause();
        }
    }

    /** Returns the contents of the output files by name, except for the lock and the report, which contains timings. */
    static Map<String, String> readOutputFiles(Path out) throws IOException {
        Map<String, String> contentsByName = new TreeMap<>();
        try (Stream<Path> all = Files.list(out)) {
            for (Path file : (Iterable<Path>) all::iterator) {
                String name = file.getFileName().toString();
                if (!name.equals("report.json") && !name.equals(".prepare.lock")) {
                    contentsByName.put(name, Files.readString(file));
                }
            }
        }
        return contentsByName;
    }
}
