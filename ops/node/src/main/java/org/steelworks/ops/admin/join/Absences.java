package org.steelworks.ops.admin.join;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.steelworks.core.node.ClusterView.Member;
import org.steelworks.ops.admin.join.ClusterWatch.Attendance;

/**
 * Measures how long each ephemeral machine has been away, and decides which to dismiss. A machine is away while it is
 * not a member and does not contact the registry. Only time during which this control node could have heard from it
 * counts, so nothing is stored and an outage starts the count again.
 *
 * <p>One control node decides: the first in the list that machines try in order, because it receives their requests.
 * Only {@link #heardFrom} is thread-safe.
 */
final class Absences {
    /** The extra time after an outage. Machines may cache the control node's old address for 30 s. */
    static final long OUTAGE_GRACE_MS = 60_000;
    /** The time for which a run waits for missing holders of its state. */
    static final long HOLDER_WAIT_MS = 120_000;
    /** An update that is later than this means that the process was suspended, or that its database failed. */
    private static final long MAX_DELAY_MS = 10_000;

    private final String self;
    private final List<String> control;
    private final Set<Long> heard = ConcurrentHashMap.newKeySet();
    /** The time from which each machine's absence counts, by number. */
    private Map<Long, Long> sinceMs = Map.of();
    /**
     * The absent machines during whose absence a run has waited. Such a run may need their state. It shows no wait while it
     * finds that out, so a machine stays here until it returns.
     */
    private final Set<Long> missedByRun = new HashSet<>();

    private boolean watching;
    private long lastUpdateMs;

    /** @param control {@code host:port} of the control nodes */
    Absences(String self, List<String> control) {
        this.self = self;
        this.control = control;
    }

    void heardFrom(long number) {
        heard.add(number);
    }

    /**
     * Returns the machines to dismiss.
     *
     * @param cluster asked only if there are machines
     * @param intervalMs the expected time between two updates
     * @param nowMs a monotonic time
     */
    List<EphemeralMachine> update(
            List<EphemeralMachine> machines, Supplier<Optional<Attendance>> cluster, long intervalMs, long nowMs) {
        Set<Long> inContact = Set.copyOf(heard);
        heard.removeAll(inContact);
        boolean uninterrupted = watching && nowMs - lastUpdateMs <= intervalMs + MAX_DELAY_MS;
        Map<Long, Long> before = sinceMs;
        Optional<Attendance> attendance =
                machines.isEmpty() ? Optional.empty() : cluster.get().filter(this::decides);
        watching = machines.isEmpty() || attendance.isPresent();
        lastUpdateMs = nowMs;
        sinceMs = new HashMap<>();
        if (attendance.isEmpty()) {
            return List.of();
        }
        Set<String> members =
                attendance.get().members().stream().map(Member::node).collect(Collectors.toSet());
        for (EphemeralMachine machine : machines) {
            long since = uninterrupted ? before.getOrDefault(machine.number(), nowMs) : nowMs + OUTAGE_GRACE_MS;
            boolean present = members.contains(machine.name()) || inContact.contains(machine.number());
            sinceMs.put(machine.number(), present ? nowMs : since);
            if (present) {
                missedByRun.remove(machine.number());
            } else if (attendance.get().runWaits()) {
                missedByRun.add(machine.number());
            }
        }
        missedByRun.retainAll(sinceMs.keySet());
        return machines.stream()
                .filter(machine -> isDue(machine, nowMs - sinceMs.get(machine.number()), attendance.get()))
                .toList();
    }

    private boolean isDue(EphemeralMachine machine, long awayMs, Attendance attendance) {
        long allowedMs = Math.max(
                1000 * machine.dismissAfterSeconds(), missedByRun.contains(machine.number()) ? HOLDER_WAIT_MS : 0);
        return awayMs >= allowedMs && !attendance.awaited().contains(machine.name());
    }

    private boolean decides(Attendance attendance) {
        List<Member> controlNodes = attendance.members().stream()
                .filter(member -> member.roles().contains("control"))
                .toList();
        // With a broken link between control nodes, this one may be in the minority.
        return controlNodes.stream().allMatch(Member::reachable)
                && controlNodes.stream()
                        .filter(member -> member.status().equals("up"))
                        .min(Comparator.comparingInt(this::position).thenComparing(Member::node))
                        .filter(first -> first.node().equals(self))
                        .isPresent();
    }

    private int position(Member member) {
        int index = control.indexOf(member.address().substring(member.address().indexOf('@') + 1));
        return index < 0 ? control.size() : index;
    }
}
