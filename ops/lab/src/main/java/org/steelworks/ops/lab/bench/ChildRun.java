package org.steelworks.ops.lab.bench;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.ops.node.process.LogTail;

/**
 * The result of a finished child process.
 *
 * @param output its standard output
 * @param peakRssByPid the peak resident memory (VmHWM) of the child and each descendant in bytes, by pid
 */
record ChildRun(String output, Map<Long, Long> peakRssByPid) {
    private static final long POLL_MS = 100;
    /** Descendants are listed rarely, because that scans all processes and takes CPU time from the benchmark. */
    private static final int POLLS_PER_SEARCH = 10;

    private static final int TAIL_LINES = 10;

    /** The launcher's tuning variables, which a baseline must not inherit. */
    private static final Set<String> LAUNCHER_VARIABLES = Set.of(
            "OMP_NUM_THREADS",
            "MKL_NUM_THREADS",
            "MALLOC_ARENA_MAX",
            "MALLOC_MMAP_MAX_",
            "MALLOC_TRIM_THRESHOLD_",
            "MALLOC_TOP_PAD_");

    ChildRun {
        peakRssByPid = Map.copyOf(peakRssByPid);
    }

    /**
     * Runs a command to completion. An interrupt kills it.
     *
     * @param environment the variables to set after removing the launcher's
     * @param log the file for standard error
     * @throws BenchFailure if the command cannot start or exits with a non-zero code
     */
    static ChildRun of(List<String> command, Map<String, String> environment, Path folder, Path log)
            throws IOException {
        Path out = Files.createTempFile(folder, "out", ".txt");
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
        builder.environment().keySet().removeAll(LAUNCHER_VARIABLES);
        builder.environment().putAll(environment);
        builder.redirectOutput(out.toFile()).redirectError(log.toFile());
        ChildProcess process;
        try {
            process = ChildProcess.start(builder);
        } catch (IOException e) {
            throw new BenchFailure(command.get(0) + " cannot be started: " + e.getMessage(), e);
        }
        Map<Long, Long> peakRssByPid = new HashMap<>();
        try (process) {
            List<ProcessHandle> descendants = List.of();
            for (int poll = 0; !process.waitFor(Duration.ofMillis(POLL_MS)); poll++) {
                if (poll % POLLS_PER_SEARCH == 0) {
                    descendants = process.handle().descendants().toList();
                }
                recordPeak(process.pid(), peakRssByPid);
                descendants.forEach(descendant -> recordPeak(descendant.pid(), peakRssByPid));
            }
        } catch (InterruptedIOException e) {
            throw new BenchFailure("interrupted while " + command.get(0) + " ran", e);
        }
        String stdout = Files.readString(out, StandardCharsets.UTF_8);
        int code = process.waitFor();
        if (code != 0) {
            throw new BenchFailure(
                    command.get(0) + " ended with code " + code + ": " + LogTail.read(log, 0, TAIL_LINES));
        }
        return new ChildRun(stdout, peakRssByPid);
    }

    /** The largest peak of a single process, bytes. */
    long largestPeak() {
        return peakRssByPid.values().stream().mapToLong(Long::longValue).max().orElse(0);
    }

    /** Sum of the peaks of all processes, bytes. */
    long sumOfPeaks() {
        return peakRssByPid.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The last line that is not empty. */
    String lastLine() {
        String stripped = output.strip();
        return stripped.substring(stripped.lastIndexOf('\n') + 1);
    }

    private static void recordPeak(long pid, Map<Long, Long> peakRssByPid) {
        try {
            for (String line : Files.readAllLines(Path.of("/proc", Long.toString(pid), "status"))) {
                if (line.startsWith("VmHWM:")) {
                    long bytes = Long.parseLong(line.replaceAll("[^0-9]", "")) * 1024;
                    peakRssByPid.merge(pid, bytes, Math::max);
                }
            }
        } catch (IOException e) {
            // The process has exited. Keep its last reading.
        }
    }
}
