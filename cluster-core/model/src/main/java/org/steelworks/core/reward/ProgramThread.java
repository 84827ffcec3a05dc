package org.steelworks.core.reward;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A thread of a scoring program, as Linux's {@code /proc} showed it at one time.
 *
 * @param task the folder {@code /proc/PID/task/TID}
 */
record ProgramThread(Path task, Activity activity) {
    enum Activity {
        /** It computes, waits for the disk or for a child to start, or is ending. */
        RUNNING,
        /** It is blocked in a read of the program's input. */
        READS_INPUT,
        /** It is an event loop that only the input or the program itself can wake. */
        AWAITS_INPUT,
        /** It is an event loop that watches the input, and also a timer or a socket. */
        WATCHES_INPUT,
        /** Only the program itself can wake it. */
        PASSIVE,
        /** It waits for a timer or for something outside the program, but not for the input. */
        SLEEPS,
        /** It may be waiting for anything, as in {@code poll}, whose arguments cannot be seen. */
        UNKNOWN
    }

    private static final boolean IS_ARM = "aarch64".equals(System.getProperty("os.arch"));
    private static final boolean HAS_KNOWN_CALLS = IS_ARM || "amd64".equals(System.getProperty("os.arch"));

    // The numbers of system calls on ARM64 and on x86-64
    private static final Set<String> READ_OR_READV = IS_ARM ? Set.of("63", "65") : Set.of("0", "19");
    private static final Set<String> EPOLL_WAIT = IS_ARM ? Set.of("22") : Set.of("232", "281");
    private static final Set<String> WAIT_FOR_CHILD = IS_ARM ? Set.of("95", "260") : Set.of("61", "247");
    private static final Set<String> NANOSLEEP = IS_ARM ? Set.of("101", "115") : Set.of("35", "230");
    private static final String FUTEX = IS_ARM ? "98" : "202";

    private static final Path PROC = Path.of("/proc");
    private static final boolean LISTS_CHILDREN = Files.exists(PROC.resolve("thread-self/children"));

    /** @param inputPipe the {@link #target} of the program's standard input */
    static ProgramThread at(Path task, String inputPipe) {
        // "running", or the number of the blocking call and its arguments in hexadecimal
        String line = text(task.resolve("syscall"));
        String[] call = line.strip().split(" ");
        if (call[0].equals("running")) {
            return new ProgramThread(task, Activity.RUNNING);
        }
        if (call.length > 4) {
            Activity activity = HAS_KNOWN_CALLS ? blockedIn(call, task, inputPipe) : Activity.UNKNOWN;
            return new ProgramThread(
                    task, activity == Activity.UNKNOWN && isWorking(task, line) ? Activity.RUNNING : activity);
        }
        String state = status(task, "State");
        return new ProgramThread(
                task,
                state.startsWith("Z")
                        ? Activity.PASSIVE
                        : state.isEmpty() || call[0].equals("-1") ? Activity.RUNNING : Activity.UNKNOWN);
    }

    /** Returns the threads of a process and of its descendants. */
    static List<ProgramThread> allOf(long pid, String inputPipe) {
        List<Path> tasks = new ArrayList<>(tasks(pid));
        if (LISTS_CHILDREN) {
            for (int i = 0; i < tasks.size(); i++) {
                for (String child : text(tasks.get(i).resolve("children")).split(" ")) {
                    tasks.addAll(child.isBlank() ? List.of() : tasks(Long.parseLong(child)));
                }
            }
        } else {
            // This reads all processes of the machine.
            ProcessHandle.of(pid).stream()
                    .flatMap(ProcessHandle::descendants)
                    .forEach(child -> tasks.addAll(tasks(child.pid())));
        }
        return tasks.stream().map(task -> at(task, inputPipe)).toList();
    }

    /** Returns what a file descriptor of a process refers to, such as {@code pipe:[17]}, or an empty string. */
    static String target(long pid, int descriptor) {
        return target(PROC.resolve(pid + "/fd/" + descriptor));
    }

    long pid() {
        return Long.parseLong(task.getName(1).toString());
    }

    boolean listens() {
        return activity == Activity.READS_INPUT
                || activity == Activity.AWAITS_INPUT
                || activity == Activity.WATCHES_INPUT;
    }

    /** Whether nothing but the input or the program itself can wake it. */
    boolean rests() {
        return activity == Activity.READS_INPUT || activity == Activity.AWAITS_INPUT || activity == Activity.PASSIVE;
    }

    /** A value that changes whenever the thread blocks again. */
    String blockCount() {
        return status(task, "voluntary_ctxt_switches");
    }

    /** A JVM runs {@code main} in its second thread, and gives every later thread a name of its own. */
    boolean isMainThread() {
        Path first = task.resolveSibling(Long.toString(pid()));
        return task.equals(first)
                || (name(task).equals(name(first))
                        && tasks(pid()).stream().anyMatch(other -> name(other).equals("VM Thread")));
    }

    boolean processHolds(String pipe) {
        return list(task.resolve("fd")).stream().anyMatch(fd -> target(fd).equals(pipe));
    }

    /** Whether its process has an event loop for sockets, as a client that passes the input on to a server does. */
    boolean processWatchesSocket() {
        return list(task.resolve("fd")).stream()
                .filter(fd -> target(fd).equals("anon_inode:[eventpoll]"))
                .flatMap(fd -> watched(task, fd.getFileName().toString()).stream())
                .anyMatch(target -> target.startsWith("socket:"));
    }

    private static Activity blockedIn(String[] call, Path task, String inputPipe) {
        if (READ_OR_READV.contains(call[0])) {
            String source = target(task.resolve("fd/" + argument(call, 1)));
            if (source.equals(inputPipe)) {
                return Activity.READS_INPUT;
            }
            return isInternal(source) ? Activity.PASSIVE : Activity.SLEEPS;
        }
        if (EPOLL_WAIT.contains(call[0])) {
            List<String> sources = watched(task, Long.toString(argument(call, 1)));
            boolean hasTimeout = (int) argument(call, 4) >= 0;
            boolean rests = !hasTimeout && sources.stream().allMatch(ProgramThread::isInternal);
            if (sources.contains(inputPipe)) {
                return rests ? Activity.AWAITS_INPUT : Activity.WATCHES_INPUT;
            }
            return rests ? Activity.PASSIVE : Activity.SLEEPS;
        }
        if (FUTEX.equals(call[0])) {
            boolean hasTimeout = argument(call, 4) != 0;
            return hasTimeout ? Activity.SLEEPS : Activity.PASSIVE;
        }
        if (WAIT_FOR_CHILD.contains(call[0])) {
            return Activity.PASSIVE;
        }
        return NANOSLEEP.contains(call[0]) ? Activity.SLEEPS : Activity.UNKNOWN;
    }

    /**
     * Whether a thread that was seen in a call is in an uninterruptible wait, or has left that call. A wait for input is
     * always interruptible.
     *
     * @param call the earlier content of the thread's file {@code syscall}
     */
    private static boolean isWorking(Path task, String call) {
        String state = status(task, "State");
        return state.startsWith("D")
                || state.startsWith("R")
                || !text(task.resolve("syscall")).equals(call);
    }

    private static long argument(String[] call, int position) {
        return Long.parseUnsignedLong(call[position].replace("0x", ""), 16);
    }

    private static boolean isInternal(String target) {
        return target.startsWith("pipe:") || target.equals("anon_inode:[eventfd]");
    }

    /** Returns the targets that an epoll descriptor watches. */
    private static List<String> watched(Path task, String descriptor) {
        return text(task.resolve("fdinfo/" + descriptor))
                .lines()
                .filter(line -> line.startsWith("tfd:"))
                .map(line -> target(task.resolve("fd/" + line.split("\\s+", 3)[1])))
                .toList();
    }

    private static List<Path> tasks(long pid) {
        return list(PROC.resolve(pid + "/task"));
    }

    private static String name(Path task) {
        return text(task.resolve("comm")).strip();
    }

    private static String status(Path task, String field) {
        return Arrays.stream(text(task.resolve("status")).split("\n"))
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1).strip())
                .findFirst()
                .orElse("");
    }

    private static String target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException notVisible) {
            return "";
        }
    }

    private static String text(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException notVisible) {
            return "";
        }
    }

    private static List<Path> list(Path folder) {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.toList();
        } catch (IOException | UncheckedIOException notVisible) {
            return List.of();
        }
    }
}
