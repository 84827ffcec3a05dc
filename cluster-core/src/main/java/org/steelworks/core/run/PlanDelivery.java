package org.steelworks.core.run;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.generation.Member;

/**
 * Decides what a member is sent when the coordinator repeats a plan. A plan grows with the workers and the buckets, so
 * it crosses the network only until the member's slot has acknowledged it. After that, a small reminder makes the slot
 * repeat its own copy.
 */
final class PlanDelivery {
    /** The wait for an acknowledgement. It doubles, because the plans of all members may queue on one link. */
    static final long FIRST_RESEND_NS = 500_000_000L;

    static final long MAX_RESEND_NS = 4_000_000_000L;

    /** What to send. */
    enum Action {
        PLAN,
        REMINDER,
        NOTHING
    }

    private static final class Delivery {
        private boolean acknowledged;
        private long sentNs;
        private long waitNs;
    }

    private final Map<Member, Delivery> deliveries = new HashMap<>();
    private long generation;

    /** Called each time that the plan of generation {@code number} is due for a member. */
    Action next(Member member, long number, long nowNs) {
        if (number != generation) {
            generation = number;
            deliveries.clear();
        }
        Delivery delivery = deliveries.computeIfAbsent(member, key -> new Delivery());
        if (delivery.acknowledged) {
            return Action.REMINDER;
        }
        if (delivery.waitNs > 0 && nowNs - delivery.sentNs < delivery.waitNs) {
            return Action.NOTHING;
        }
        delivery.sentNs = nowNs;
        delivery.waitNs = Math.min(MAX_RESEND_NS, Math.max(FIRST_RESEND_NS, 2 * delivery.waitNs));
        return Action.PLAN;
    }

    /** @param number the generation of the plan that the member's slot has, or 0 if it has none */
    void onReceived(Member member, long number) {
        Delivery delivery = deliveries.get(member);
        if (delivery != null) {
            delivery.acknowledged = number == generation;
        }
    }
}
