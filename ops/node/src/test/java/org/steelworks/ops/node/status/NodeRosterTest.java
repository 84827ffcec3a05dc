package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.ClusterView.Member;

class NodeRosterTest {
    private static final long MINUTE = 60_000;
    private static final Member SELF = member("control", "up", true);
    private static final Member UP = member("gpu", "up", true);
    private static final Member UNREACHABLE = member("gpu", "up", false);
    private static final Member LEAVING = member("gpu", "leaving", true);

    private final NodeRoster roster = new NodeRoster("control");

    private static Member member(String name, String status, boolean reachable) {
        return new Member("pekko://steel@" + name + ":1", name, List.of(name), status, reachable);
    }

    private static void observe(NodeRoster roster, long ms, Member... members) {
        roster.update(List.of(members), Set.of(), ms);
    }

    private static List<String> missing(NodeRoster roster) {
        return roster.missing().stream()
                .map(node -> node.name() + " " + node.state())
                .toList();
    }

    private NodeRoster rosterAfterRestart() {
        NodeRoster next = new NodeRoster("control");
        next.merge(roster.all());
        return next;
    }

    @Test
    void shouldListANodeThatFailedUntilItReturns() {
        observe(roster, 0, SELF, UP);
        observe(roster, 1, SELF, UNREACHABLE);
        observe(roster, 2, SELF);
        observe(roster, 48 * 60 * MINUTE, SELF);
        assertThat(missing(roster)).containsExactly("gpu LOST");
        NodeRoster stale = rosterAfterRestart();

        observe(roster, 49 * 60 * MINUTE, SELF, UP);
        roster.merge(stale.all());
        assertThat(missing(roster)).isEmpty();
        assertThat(missing(rosterAfterRestart())).containsExactly("gpu EXPECTED");
        assertThat(roster.dismiss("gpu")).isFalse();
    }

    @Test
    void shouldNotListANodeThatLeftGracefully() {
        observe(roster, 0, SELF, UP);
        observe(roster, 1, SELF, LEAVING);
        observe(roster, 2, SELF, member("gpu", "exiting", false));
        observe(roster, 3, SELF);
        assertThat(missing(roster)).isEmpty();
    }

    @Test
    void shouldNotListADrainedNodeThatIsSwitchedOff() {
        observe(roster, 0, SELF, UP);
        roster.update(List.of(SELF, UP), Set.of("gpu"), 1);
        observe(roster, 2, SELF, UNREACHABLE);
        observe(roster, 3, SELF);
        assertThat(missing(roster)).isEmpty();
    }

    @Test
    void shouldListANodeThatDoesNotRejoinWithinAMinuteOfARestart() {
        observe(roster, 0, SELF, UP);
        NodeRoster next = rosterAfterRestart();
        observe(next, MINUTE);
        observe(next, 10 * MINUTE, SELF);
        observe(next, 11 * MINUTE - 1, SELF);
        assertThat(missing(next)).containsExactly("gpu EXPECTED");
        observe(next, 11 * MINUTE, SELF);
        assertThat(missing(next)).containsExactly("gpu LOST");
    }

    @Test
    void shouldMergeAGracefulLeaveThatWasMissedDuringDowntime() {
        observe(roster, 0, SELF, UP);
        NodeRoster offlineRoster = rosterAfterRestart();
        observe(roster, 1, SELF, LEAVING);
        observe(roster, 2, SELF);
        observe(offlineRoster, MINUTE, SELF);
        observe(offlineRoster, 3 * MINUTE, SELF);

        roster.merge(offlineRoster.all());
        offlineRoster.merge(roster.all());
        assertThat(missing(roster)).isEmpty();
        assertThat(missing(offlineRoster)).isEmpty();
    }

    @Test
    void shouldMarkNoNodeLostWhileItsOwnNodeIsDowned() {
        observe(roster, 0, SELF, UP);
        observe(roster, 1, member("control", "down", true), UNREACHABLE);
        observe(roster, 2);
        assertThat(missing(rosterAfterRestart())).containsExactly("gpu EXPECTED");
    }

    @Test
    void shouldEvictDepartedNodesBeforeLostOnesWhenFull() {
        observe(roster, 0, SELF, UP);
        observe(roster, 1, SELF, UNREACHABLE);
        observe(roster, 2, SELF);
        for (int i = 0; i < NodeRoster.MAX_NODES + 10; i++) {
            observe(roster, 3, SELF, member("slurm-" + i, "up", true));
            observe(roster, 3, SELF, member("slurm-" + i, "leaving", true));
        }
        observe(roster, 4, SELF);
        assertThat(roster.all()).hasSize(NodeRoster.MAX_NODES);
        assertThat(missing(roster)).containsExactly("gpu LOST");
    }
}
