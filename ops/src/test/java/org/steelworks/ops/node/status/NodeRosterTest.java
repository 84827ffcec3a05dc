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
    private static final Member SILENT = member("gpu", "up", false);
    private static final Member LEAVING = member("gpu", "leaving", true);

    private final NodeRoster roster = new NodeRoster("control");

    private static Member member(String name, String status, boolean reachable) {
        return new Member("pekko://steel@" + name + ":1", name, List.of(name), status, reachable);
    }

    private static void see(NodeRoster roster, long ms, Member... members) {
        roster.update(List.of(members), Set.of(), ms);
    }

    private static List<String> missing(NodeRoster roster) {
        return roster.missing().stream()
                .map(node -> node.name() + " " + node.state())
                .toList();
    }

    private NodeRoster restarted() {
        NodeRoster next = new NodeRoster("control");
        next.merge(roster.all());
        return next;
    }

    @Test
    void shouldListANodeThatFailedUntilItReturns() {
        see(roster, 0, SELF, UP);
        see(roster, 1, SELF, SILENT);
        see(roster, 2, SELF);
        see(roster, 48 * 60 * MINUTE, SELF);
        assertThat(missing(roster)).containsExactly("gpu LOST");
        NodeRoster stale = restarted();

        see(roster, 49 * 60 * MINUTE, SELF, UP);
        roster.merge(stale.all());
        assertThat(missing(roster)).isEmpty();
        assertThat(missing(restarted())).containsExactly("gpu EXPECTED");
        assertThat(roster.dismiss("gpu")).isFalse();
    }

    @Test
    void shouldNotListANodeThatLeftInOrder() {
        see(roster, 0, SELF, UP);
        see(roster, 1, SELF, LEAVING);
        see(roster, 2, SELF, member("gpu", "exiting", false));
        see(roster, 3, SELF);
        assertThat(missing(roster)).isEmpty();
    }

    @Test
    void shouldNotListADrainedNodeThatIsSwitchedOff() {
        see(roster, 0, SELF, UP);
        roster.update(List.of(SELF, UP), Set.of("gpu"), 1);
        see(roster, 2, SELF, SILENT);
        see(roster, 3, SELF);
        assertThat(missing(roster)).isEmpty();
    }

    @Test
    void shouldListANodeThatDoesNotRejoinWithinAMinuteOfARestart() {
        see(roster, 0, SELF, UP);
        NodeRoster next = restarted();
        see(next, MINUTE);
        see(next, 10 * MINUTE, SELF);
        see(next, 11 * MINUTE - 1, SELF);
        assertThat(missing(next)).containsExactly("gpu EXPECTED");
        see(next, 11 * MINUTE, SELF);
        assertThat(missing(next)).containsExactly("gpu LOST");
    }

    @Test
    void shouldLearnFromAnotherControlNodeThatANodeLeftWhileThisOneWasDown() {
        see(roster, 0, SELF, UP);
        NodeRoster wasDown = restarted();
        see(roster, 1, SELF, LEAVING);
        see(roster, 2, SELF);
        see(wasDown, MINUTE, SELF);
        see(wasDown, 3 * MINUTE, SELF);

        roster.merge(wasDown.all());
        wasDown.merge(roster.all());
        assertThat(missing(roster)).isEmpty();
        assertThat(missing(wasDown)).isEmpty();
    }

    @Test
    void shouldBlameNoNodeWhileItsOwnNodeIsDowned() {
        see(roster, 0, SELF, UP);
        see(roster, 1, member("control", "down", true), SILENT);
        see(roster, 2);
        assertThat(missing(restarted())).containsExactly("gpu EXPECTED");
    }

    @Test
    void shouldDropNodesThatLeftBeforeLostOnesWhenItIsFull() {
        see(roster, 0, SELF, UP);
        see(roster, 1, SELF, SILENT);
        see(roster, 2, SELF);
        for (int i = 0; i < NodeRoster.MAX_NODES + 10; i++) {
            see(roster, 3, SELF, member("slurm-" + i, "up", true));
            see(roster, 3, SELF, member("slurm-" + i, "leaving", true));
        }
        see(roster, 4, SELF);
        assertThat(roster.all()).hasSize(NodeRoster.MAX_NODES);
        assertThat(missing(roster)).containsExactly("gpu LOST");
    }
}
