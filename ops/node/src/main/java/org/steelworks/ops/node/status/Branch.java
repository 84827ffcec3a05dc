package org.steelworks.ops.node.status;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A machine, an actor or a worker slot, with those that it supervises.
 *
 * @param id the machine's name, followed by an actor's path. A slot has its worker's id
 * @param job null unless it works for one job
 * @param worker null unless it is a worker slot
 */
public record Branch(
        String id,
        String node,
        String role,
        @Nullable String job,
        @Nullable WorkerView worker,
        long mailbox,
        Health health,
        List<Branch> children) {
    public static final String MACHINE = "machine";

    public boolean isMachine() {
        return role.equals(MACHINE);
    }

    /** This branch, followed by everything below it. */
    public Stream<Branch> all() {
        return Stream.concat(Stream.of(this), children.stream().flatMap(Branch::all));
    }

    /** Whether it has a problem itself, or has just recovered from one. */
    public boolean isTroubled(long nowMs) {
        return health.condition().isProblem()
                || health.recent().stream().anyMatch(failure -> nowMs - failure.atMs() < AlertRule.RESTART_WINDOW_MS);
    }

    public boolean hasTrouble(long nowMs) {
        return all().anyMatch(branch -> branch.isTroubled(nowMs));
    }
}
