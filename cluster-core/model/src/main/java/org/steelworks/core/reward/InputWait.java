package org.steelworks.core.reward;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tells from Linux's {@code /proc} whether a program's main thread is blocked in a read of its standard input. Such a
 * program has handled every line that it was sent. The answer is false whenever that cannot be seen, for example in an
 * event loop. Not thread-safe.
 */
final class InputWait {
    /** The number of the system call {@code read}. */
    private static final String READ =
            Map.of("amd64", "0", "aarch64", "63").getOrDefault(System.getProperty("os.arch"), "unknown");

    private final ProcessHandle program;
    private final String inputPipe;
    private final String outputPipe;
    private List<ProcessHandle> launched = List.of();

    /** @param program a process that has just started */
    InputWait(ProcessHandle program) {
        this.program = program;
        this.inputPipe = target(proc(program).resolve("fd/0"));
        this.outputPipe = target(proc(program).resolve("fd/1"));
    }

    /**
     * Like {@link #isWaiting}, but also finds the processes that a launcher script has started. Call it only before the
     * first line is sent, because a later process may be the code under test.
     */
    boolean isWaitingForFirstLine() {
        if (readsInput(program)) {
            return true;
        }
        launched = program.descendants().toList();
        return isWaiting();
    }

    /** A process that only forwards the input, such as {@code tee}, does not count. */
    boolean isWaiting() {
        return readsInput(program) || launched.stream().anyMatch(child -> readsInput(child) && holdsOutput(child));
    }

    private boolean readsInput(ProcessHandle process) {
        try {
            // "running", or the number of the blocking call and its arguments in hexadecimal
            String[] call = Files.readString(proc(process).resolve("syscall")).split(" ", 3);
            return call.length == 3
                    && call[0].equals(READ)
                    && leadsTo(proc(process).resolve("fd/" + Long.decode(call[1])), inputPipe);
        } catch (IOException | NumberFormatException notVisible) {
            return false;
        }
    }

    private boolean holdsOutput(ProcessHandle process) {
        try (Stream<Path> descriptors = Files.list(proc(process).resolve("fd"))) {
            return descriptors.anyMatch(descriptor -> leadsTo(descriptor, outputPipe));
        } catch (IOException | UncheckedIOException notVisible) {
            return false;
        }
    }

    private static boolean leadsTo(Path descriptor, String pipe) {
        return !pipe.isEmpty() && target(descriptor).equals(pipe);
    }

    private static String target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException notVisible) {
            return "";
        }
    }

    private static Path proc(ProcessHandle process) {
        return Path.of("/proc", Long.toString(process.pid()));
    }
}
