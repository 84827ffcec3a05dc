package org.steelworks.core.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;

/** A device thread on virtual time. A running operation advances the progress counter, and a hung one does not. */
final class SimDevice {
    /** The interval between progress counter increments. It models kernel calls that outlast the heartbeat interval. */
    private static final long KERNEL_NS = 700_000_000L;

    private record Task(Activity activity, long durationNs, Runnable onComplete) {}

    private final SimWorld world;
    private final Deque<Task> queue = new ArrayDeque<>();
    private Task running;
    private long runs;
    private long startNs;
    private long progressCount;
    private long hungAtNs = -1;
    private boolean spins;

    SimDevice(SimWorld world) {
        this.world = world;
    }

    void submit(Activity activity, long durationNs, Runnable onComplete) {
        queue.add(new Task(activity, durationNs, onComplete));
        if (running == null) {
            startNextTask();
        }
    }

    private void startNextTask() {
        running = queue.poll();
        if (running != null) {
            progressCount++;
            startNs = world.now();
            scheduleCompletion(running.durationNs);
        }
    }

    private void scheduleCompletion(long ns) {
        long completionId = ++runs;
        world.schedule(ns, () -> {
            if (completionId == runs && hungAtNs < 0) {
                Task ended = running;
                progressCount += (world.now() - startNs) / KERNEL_NS;
                startNextTask();
                ended.onComplete.run();
            }
        });
    }

    /** Cancels gradient and validation passes. A running pass ends after its current kernel call. */
    void cancel() {
        queue.removeIf(SimDevice::isCancellable);
        if (running != null && isCancellable(running)) {
            scheduleCompletion(Math.min(KERNEL_NS, Math.max(0, startNs + running.durationNs - world.now())));
        }
    }

    private static boolean isCancellable(Task task) {
        return task.activity == Activity.COMPUTING || task.activity == Activity.VALIDATING;
    }

    void hang(boolean spinning) {
        if (hungAtNs < 0) {
            hungAtNs = world.now();
            spins = spinning;
        }
    }

    Progress progress(long received) {
        if (running == null) {
            return new Progress(Activity.IDLE, progressCount, progressCount, received);
        }
        long untilNs = hungAtNs < 0 ? world.now() : Math.max(startNs, hungAtNs);
        long calls = progressCount + (untilNs - startNs) / KERNEL_NS;
        return new Progress(running.activity, calls, spins ? world.now() : untilNs, received);
    }

    boolean isHung() {
        return hungAtNs >= 0;
    }
}
