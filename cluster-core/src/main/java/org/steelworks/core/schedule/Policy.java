package org.steelworks.core.schedule;

import java.util.List;
import org.steelworks.core.spec.Keyed;

/** The values of {@code steel.jobs.policy}. */
public enum Policy implements Keyed {
    SHARE,
    QUEUE;

    public Grants decide(List<Demand> jobs, Capacity capacity) {
        return this == SHARE ? ShareRule.decide(jobs, capacity) : QueueRule.decide(jobs, capacity);
    }
}
