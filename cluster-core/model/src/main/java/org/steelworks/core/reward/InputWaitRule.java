package org.steelworks.core.reward;

import java.util.List;
import java.util.Set;
import org.steelworks.core.reward.InputWait.State;
import org.steelworks.core.reward.ProgramThread.Activity;

/** Decides what a program is doing while its main thread is not blocked in a read of the input. */
final class InputWaitRule {
    /**
     * What has been seen of the program so far.
     *
     * @param launched the processes from before the first line
     * @param hasListened whether any thread has ever waited for the input
     * @param readsInMainThread whether a main thread that still exists was once seen in a read of the input
     */
    record History(Set<Long> launched, boolean hasListened, boolean readsInMainThread) {}

    private InputWaitRule() {}

    /** {@link State#WAITING} holds only if the threads were in these states at the same time. */
    static State decide(List<ProgramThread> threads, History history) {
        if (any(threads, Activity.RUNNING)) {
            return State.BUSY;
        }
        List<ProgramThread> listeners =
                threads.stream().filter(ProgramThread::listens).toList();
        if (listeners.isEmpty()) {
            return history.hasListened() || !any(threads, Activity.UNKNOWN) ? State.BUSY : State.UNKNOWN;
        }
        if (!listeners.stream().allMatch(listener -> history.launched().contains(listener.pid()))) {
            return history.readsInMainThread() ? State.INPUT_TAKEN : State.UNKNOWN;
        }
        return !history.readsInMainThread() && threads.stream().allMatch(ProgramThread::rests)
                ? State.WAITING
                : State.UNKNOWN;
    }

    private static boolean any(List<ProgramThread> threads, Activity activity) {
        return threads.stream().anyMatch(thread -> thread.activity() == activity);
    }
}
