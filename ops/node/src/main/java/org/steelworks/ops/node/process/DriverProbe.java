package org.steelworks.ops.node.process;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.process.WorkerActor.Command;
import org.steelworks.ops.platform.machine.CudaDevices;

/**
 * Asks the GPU driver about a slot's device on a thread of its own, because a hung driver never answers. A slot has at
 * most one such thread. Used on the thread of the slot's actor.
 */
final class DriverProbe {
    /** Waking an idle GPU takes seconds. After this time the slot is shown as unhealthy, but the wait continues. */
    static final Duration PATIENCE = Duration.ofSeconds(20);

    /** See {@link CudaDevices#uuidOf} and {@link CudaDevices#sharedUuidOf}. */
    record Answered(String gpu, String sharedGpu, DeviceKind kind) implements Command {
        /** Blocks on the driver. */
        static Answered of(int slot, int slots) {
            CudaDevices devices = CudaDevices.detect();
            return new Answered(devices.uuidOf(slot, slots), devices.sharedUuidOf(slot, slots), devices.kindOf(slot));
        }
    }

    record Failed(Throwable cause) implements Command {}

    record Overdue() implements Command {}

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final Supplier<Answered> driver;
    private boolean asking;
    private boolean overdue;

    DriverProbe(ActorContext<Command> context, TimerScheduler<Command> timers, Supplier<Answered> driver) {
        this.context = context;
        this.timers = timers;
        this.driver = driver;
    }

    void ask() {
        if (!asking) {
            asking = true;
            timers.startSingleTimer(new Overdue(), PATIENCE);
            context.pipeToSelf(
                    CompletableFuture.supplyAsync(driver, task -> Daemons.start("steel-driver-probe", task)),
                    (answer, failure) -> failure == null ? answer : new Failed(failure));
        }
    }

    void onAnswered() {
        asking = false;
        overdue = false;
        timers.cancel(new Overdue());
    }

    void onOverdue() {
        overdue = true;
    }

    /** Empty unless the driver hangs. */
    Reason problem() {
        return overdue ? ReasonCode.DRIVER_HANGS.of(PATIENCE.toSeconds()) : Reason.NONE;
    }
}
