package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.steelworks.core.io.Disk;

/**
 * Records the processes of a node's slots, so that a restarted node can wait for them to exit. Each line is {@code slot
 * pid start}, and the start time guards against pid reuse. Not thread-safe.
 */
final class PidFile {
    static final String FILE = "workers.pids";

    private static final long UNKNOWN = -1;

    private final Path file;
    private final Map<Integer, String> lines = new TreeMap<>();

    PidFile(Path dir) {
        this.file = dir.resolve(FILE);
    }

    /** Returns the recorded processes that are still alive. Skips malformed lines, which come from truncated writes. */
    List<ProcessHandle> alive() throws IOException {
        List<ProcessHandle> alive = new ArrayList<>();
        if (!Files.exists(file)) {
            return alive;
        }
        for (String line : Files.readAllLines(file)) {
            String[] parts = line.trim().split(" ");
            if (parts.length != 3 || !(parts[1] + parts[2]).matches("-?[0-9]+")) {
                continue;
            }
            Optional<ProcessHandle> handle = ProcessHandle.of(Long.parseLong(parts[1]));
            handle.filter(process -> startOf(process) == Long.parseLong(parts[2]) && !belongsToAnotherNode(process))
                    .ifPresent(alive::add);
        }
        return alive;
    }

    /** The file in a copy of a node's folder lists the workers of the original, whose node is still their parent. */
    private static boolean belongsToAnotherNode(ProcessHandle worker) {
        return worker.parent()
                .filter(parent -> !parent.equals(ProcessHandle.current()))
                .flatMap(parent -> parent.info().command())
                .filter(command -> command.endsWith("/java"))
                .isPresent();
    }

    void started(int slot, long pid) throws IOException {
        long start = ProcessHandle.of(pid).map(PidFile::startOf).orElse(UNKNOWN);
        lines.put(slot, slot + " " + pid + " " + start);
        write();
    }

    private void write() throws IOException {
        Disk.createFolders(file.getParent());
        Disk.replace(file, lines.values().stream().map(line -> line + "\n").collect(Collectors.joining()));
    }

    private static long startOf(ProcessHandle process) {
        return process.info()
                .startInstant()
                .map(java.time.Instant::toEpochMilli)
                .orElse(UNKNOWN);
    }
}
