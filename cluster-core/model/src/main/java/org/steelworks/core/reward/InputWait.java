package org.steelworks.core.reward;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.reward.ProgramThread.Activity;

/**
 * Tells whether a program has handled every line that it was sent. There are two proofs. Its main thread is blocked in a
 * read of the input, or all its threads rest at the same time and one of them waits for the input. Waiting for the input
 * is no proof by itself, because an event loop or a reader thread does so while the program works.
 *
 * <p>This class reads {@code /proc}, and remembers what it has seen. {@link InputWaitRule} judges the second proof. Not
 * thread-safe.
 */
final class InputWait {
    enum State {
        /** The program has handled its input, and waits for more. */
        WAITING,
        /** It computes, or does not wait for input. */
        BUSY,
        /** A process that it started for a line reads the input in its place. */
        INPUT_TAKEN,
        /** It may be waiting for the next line, or for a timer or a server on behalf of the last one. */
        UNKNOWN
    }

    private final long pid;
    private final String inputPipe;
    /** Read again until it is a pipe, because a launcher script may redirect its own output for one command. */
    private String outputPipe;

    /** The processes from before the first line. A later one may be the code under test. */
    private Set<Long> launched = Set.of();
    /** The main thread that was seen in a blocking read of the input, or null. */
    private Path reader;

    private boolean hasListened;

    /** @param pid a process that has just started */
    InputWait(long pid) {
        this.pid = pid;
        this.inputPipe = ProgramThread.target(pid, 0);
        this.outputPipe = ProgramThread.target(pid, 1);
    }

    /** Like {@link #state}, and notes the processes that a launcher script has started. */
    State stateBeforeFirstLine() {
        return observe(true);
    }

    State state() {
        return observe(false);
    }

    /** Whether the program reads in its main thread, so that it is sure to be seen when it has finished. */
    boolean readsInMainThread() {
        return reader != null && Files.exists(reader);
    }

    private State observe(boolean isLaunching) {
        if (!inputPipe.startsWith("pipe:")) {
            return State.UNKNOWN;
        }
        if (!outputPipe.startsWith("pipe:")) {
            outputPipe = ProgramThread.target(pid, 1);
        }
        if (reader != null && ProgramThread.at(reader, inputPipe).activity() == Activity.READS_INPUT) {
            return State.WAITING;
        }
        List<ProgramThread> threads = ProgramThread.allOf(pid, inputPipe);
        if (isLaunching) {
            launched = threads.stream().map(ProgramThread::pid).collect(Collectors.toSet());
        }
        hasListened |= threads.stream().anyMatch(ProgramThread::listens);
        Optional<ProgramThread> mainReader =
                threads.stream().filter(this::isMainReader).findFirst();
        if (mainReader.isPresent()) {
            reader = mainReader.get().task();
            return State.WAITING;
        }
        State seen =
                InputWaitRule.decide(threads, new InputWaitRule.History(launched, hasListened, readsInMainThread()));
        return seen == State.WAITING && !restTogether(threads) ? State.BUSY : seen;
    }

    /** A process that only forwards the input, such as {@code tee} or {@code docker run}, does not count. */
    private boolean isMainReader(ProgramThread thread) {
        return thread.activity() == Activity.READS_INPUT
                && launched.contains(thread.pid())
                && thread.isMainThread()
                && thread.processHolds(outputPipe)
                && !thread.processWatchesSocket();
    }

    /** Threads are read one after another, so one may have woken another in between. A second pass rules that out. */
    private boolean restTogether(List<ProgramThread> threads) {
        List<String> counts = blockCounts(threads);
        return threads.equals(ProgramThread.allOf(pid, inputPipe)) && counts.equals(blockCounts(threads));
    }

    private static List<String> blockCounts(List<ProgramThread> threads) {
        return threads.stream().map(ProgramThread::blockCount).toList();
    }
}
