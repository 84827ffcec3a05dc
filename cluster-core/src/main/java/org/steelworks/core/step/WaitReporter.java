package org.steelworks.core.step;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/** Tells the coordinator why a member waits for its environment or reward program. */
public final class WaitReporter {
    private final Consumer<Reason> coordinator;
    private final AtomicReference<Reason> current = new AtomicReference<>(Reason.NONE);
    private Reason reported = Reason.NONE;
    private long reportedNs;

    public WaitReporter(Consumer<Reason> coordinator) {
        this.coordinator = coordinator;
    }

    /** Takes the reason of a wait, or an empty reason when it ends. Thread-safe. */
    public void onWait(Reason reason) {
        current.set(reason);
    }

    /** @param isComputing false ends the wait, because a cancelled computation may not report that */
    public void onTick(BooleanSupplier isComputing, long nowNs) {
        Reason reason = current.get();
        if (!reason.isEmpty() && !isComputing.getAsBoolean()) {
            current.compareAndSet(reason, Reason.NONE);
            reason = Reason.NONE;
        }
        if (!reason.equals(reported)
                || (!reason.isEmpty() && nowNs - reportedNs >= WorkerProtocol.Awaiting.REPEAT_NS)) {
            reported = reason;
            reportedNs = nowNs;
            coordinator.accept(reason);
        }
    }
}
