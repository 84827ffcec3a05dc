package org.steelworks.ops.node.status;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.KnownNode.State;

/**
 * The nodes that belong to the cluster, including those that are no longer members. Each control node keeps a roster and merges
 * the entries of the others into it. Owned by the board's thread.
 */
final class NodeRoster {
    /**
     * The maximum number of entries. The oldest released node is evicted first, or the oldest entry if none is
     * released.
     */
    static final int MAX_NODES = 2_000;

    /** The time that an expected node may be absent, as after a control node restart, before it is marked as lost. */
    static final long REJOIN_TIMEOUT_MS = 60_000;

    private final String self;
    private final BoundedTable<KnownNode> nodes = new BoundedTable<>(MAX_NODES, node -> node.state() == State.RELEASED);
    private final Map<String, Long> absentSinceMs = new HashMap<>();
    private List<ClusterView.Member> members = List.of();
    private Set<String> memberNames = Set.of();
    private Set<String> ephemeral = Set.of();
    private boolean changed;

    /** @param self name of the control node that owns this roster */
    NodeRoster(String self) {
        this.self = self;
    }

    /** Merges entries loaded from disk or received from another control node. */
    void merge(Collection<KnownNode> entries) {
        entries.forEach(this::put);
    }

    /**
     * Names the ephemeral machines, which are never missing. One that has lost its enrolment counts until it is no
     * longer a member.
     */
    void setEphemeral(Collection<String> enrolled) {
        ephemeral = Stream.concat(enrolled.stream(), ephemeral.stream().filter(memberNames::contains))
                .collect(Collectors.toSet());
    }

    Set<String> ephemeral() {
        return ephemeral;
    }

    private void put(KnownNode entry) {
        KnownNode previous = nodes.get(entry.name());
        if (!entry.name().equals(self) && (previous == null || entry.supersedes(previous))) {
            nodes.remove(entry.name());
            nodes.put(entry.name(), entry);
            changed = true;
        }
    }

    /**
     * Updates the roster from the current cluster membership.
     *
     * @param drained the names of the drained nodes
     */
    void update(List<ClusterView.Member> currentMembers, Set<String> drained, long nowMs) {
        List<ClusterView.Member> previous = members;
        members = currentMembers;
        memberNames = currentMembers.stream().map(ClusterView.Member::node).collect(Collectors.toSet());
        // A machine can join before this control node has read its enrolment.
        ephemeral.forEach(name -> setState(name, State.RELEASED, 0));
        // Skip the update while this node is not up: when it leaves or is downed, all other nodes appear to vanish.
        if (currentMembers.stream().noneMatch(member -> member.node().equals(self) && isUp(member))) {
            absentSinceMs.clear();
            return;
        }
        Set<String> up = currentMembers.stream()
                .filter(NodeRoster::isUp)
                .map(ClusterView.Member::node)
                .collect(Collectors.toSet());
        for (ClusterView.Member member : currentMembers) {
            if (isUp(member) && !drained.contains(member.node()) && !ephemeral.contains(member.node())) {
                markExpected(member);
            } else if (isUp(member) || (isLeaving(member) && !up.contains(member.node()))) {
                setState(member.node(), State.RELEASED, 0);
            }
        }
        for (ClusterView.Member member : previous) {
            boolean failed = !member.reachable() || member.status().equals("down");
            if (failed && !memberNames.contains(member.node())) {
                setState(member.node(), State.LOST, nowMs);
            }
        }
        Set<String> absent = missing().stream().map(KnownNode::name).collect(Collectors.toSet());
        absentSinceMs.keySet().retainAll(absent);
        for (String name : absent) {
            long sinceMs = absentSinceMs.computeIfAbsent(name, key -> nowMs);
            if (nowMs - sinceMs >= REJOIN_TIMEOUT_MS && nodes.get(name).state() == State.EXPECTED) {
                setState(name, State.LOST, sinceMs);
            }
        }
    }

    private static boolean isUp(ClusterView.Member member) {
        return member.reachable()
                && (member.status().equals("up") || member.status().equals("weaklyup"));
    }

    private static boolean isLeaving(ClusterView.Member member) {
        return member.status().equals("leaving") || member.status().equals("exiting");
    }

    private void markExpected(ClusterView.Member member) {
        KnownNode known = nodes.get(member.node());
        if (known == null || known.state() != State.EXPECTED) {
            long joinCount = known == null ? 1 : known.stay() + 1;
            put(new KnownNode(member.node(), member.address(), member.roles(), joinCount, State.EXPECTED, 0));
        }
    }

    private void setState(String name, State state, long sinceMs) {
        KnownNode known = nodes.get(name);
        if (known != null) {
            put(known.withState(state, sinceMs));
        }
    }

    /** Removes a node from the missing list. Returns false if it was not missing. */
    boolean dismiss(String name) {
        boolean missing = missing().stream().anyMatch(node -> node.name().equals(name));
        if (missing) {
            setState(name, State.RELEASED, 0);
        }
        return missing;
    }

    /**
     * Returns the nodes that are absent without having left gracefully, sorted by name. This includes lost nodes and
     * those still within the rejoin timeout.
     */
    List<KnownNode> missing() {
        return nodes.inOrder().stream()
                .filter(node -> node.state() != State.RELEASED && !memberNames.contains(node.name()))
                .sorted(Comparator.comparing(KnownNode::name))
                .toList();
    }

    /** All entries, the least recently changed one first. */
    List<KnownNode> all() {
        return List.copyOf(nodes.inOrder());
    }

    /** Whether an entry has changed since the last call. */
    boolean getAndClearChanged() {
        boolean wasChanged = changed;
        changed = false;
        return wasChanged;
    }
}
