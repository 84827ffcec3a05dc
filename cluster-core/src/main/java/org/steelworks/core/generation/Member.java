package org.steelworks.core.generation;

import org.steelworks.core.id.WorkerId;

/**
 * One worker process in a run.
 *
 * @param worker the device slot
 * @param incarnation increases with each start of the slot's process, to distinguish it from earlier processes
 */
public record Member(WorkerId worker, long incarnation) implements Comparable<Member> {
    /** Sorts before every process of a slot. */
    public static Member first(WorkerId worker) {
        return new Member(worker, Long.MIN_VALUE);
    }

    @Override
    public int compareTo(Member other) {
        int byWorker = worker.compareTo(other.worker);
        return byWorker != 0 ? byWorker : Long.compare(incarnation, other.incarnation);
    }

    @Override
    public String toString() {
        return worker + "#" + incarnation;
    }
}
