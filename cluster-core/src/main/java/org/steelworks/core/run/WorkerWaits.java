package org.steelworks.core.run;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;

/** Tracks why workers wait for their environment or reward program, for the run's status and its events. */
final class WorkerWaits {
    /** A wait ends if its worker does not repeat it, because the worker or its last message may be lost. */
    static final long EXPIRY_NS = 4 * WorkerProtocol.Awaiting.REPEAT_NS;

    /** The least time between two events about waits. Many workers may wait, and their reasons change with each retry. */
    static final long EVENT_INTERVAL_NS = 30_000_000_000L;

    /** An event to log. Its worker is empty when the waits have ended. */
    record Event(RunNotice.Type type, String worker, Reason reason) {}

    private record Wait(Reason reason, long heardNs) {}

    /** In the order in which the waits began. */
    private final Map<Member, Wait> waits = new LinkedHashMap<>();

    private Reason announced = Reason.NONE;
    private long nextEventNs = Long.MIN_VALUE;

    void onReport(Member member, Reason reason, long nowNs) {
        if (reason.isEmpty()) {
            waits.remove(member);
        } else {
            waits.put(member, new Wait(reason, nowNs));
        }
    }

    /** The reason of the longest wait, or an empty reason. */
    Reason reason() {
        return waits.isEmpty() ? Reason.NONE : waits.values().iterator().next().reason();
    }

    Optional<Event> onTick(long nowNs) {
        waits.values().removeIf(wait -> nowNs - wait.heardNs() >= EXPIRY_NS);
        Reason reason = reason();
        if (reason.equals(announced) || (!reason.isEmpty() && nowNs < nextEventNs)) {
            return Optional.empty();
        }
        announced = reason;
        if (reason.isEmpty()) {
            return Optional.of(new Event(RunNotice.Type.WORKING, "", ReasonCode.WAIT_ENDED.of()));
        }
        nextEventNs = nowNs + EVENT_INTERVAL_NS;
        return Optional.of(longest());
    }

    /** Describes the longest wait. There must be one. */
    Event longest() {
        return new Event(
                RunNotice.Type.WAITING,
                waits.keySet().iterator().next().worker().toString(),
                reason());
    }

    /** Forgets the waits without an event, because their computations are being cancelled. */
    void clear() {
        waits.clear();
        announced = Reason.NONE;
    }
}
