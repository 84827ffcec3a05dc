package org.steelworks.ops.admin.join;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.ClusterView.Member;
import org.steelworks.ops.admin.join.ClusterWatch.Attendance;

class AbsencesTest {
    private static final int NEVER = -1;
    private static final Member FIRST = control("b", "up", true);
    private static final Member SELF = control("a", "up", true);
    private static final Member POD = new Member("pekko://steel@pod:1", "pod", List.of("gpu"), "up", false);
    private static final List<EphemeralMachine> MACHINES =
            List.of(new EphemeralMachine("pod", 7, "id", List.of("gpu"), 10));

    private final Absences absences = new Absences("a", List.of("b:1", "a:1", "c:1"));
    private long nowMs;

    private static Member control(String name, String status, boolean reachable) {
        return new Member("pekko://steel@" + name + ":1", name, List.of("control"), status, reachable);
    }

    private static Optional<Attendance> members(Member... members) {
        return Optional.of(new Attendance(List.of(members), false, Set.of()));
    }

    /** Updates once a second for an hour at most, and returns the second in which the machine is dismissed. */
    private int dismissedAfter(Optional<Attendance> cluster) {
        for (int second = 1; second <= 3600; second++) {
            nowMs += 1000;
            if (!absences.update(MACHINES, () -> cluster, 1000, nowMs).isEmpty()) {
                return second;
            }
        }
        return NEVER;
    }

    @Test
    void shouldCountFromTheLastTimeThatTheMachineWasAMember() {
        assertThat(dismissedAfter(members(SELF, POD))).isEqualTo(NEVER);
        assertThat(dismissedAfter(members(SELF))).isEqualTo(10);
    }

    @Test
    void shouldCountAgainAndAllowAMinuteAfterEveryKindOfOutage() {
        assertThat(dismissedAfter(members(SELF))).as("after a start").isEqualTo(71);

        nowMs += 3_600_000;
        assertThat(dismissedAfter(members(SELF))).as("after a suspension").isEqualTo(71);

        for (Optional<Attendance> outage : List.of(
                Optional.<Attendance>empty(),
                members(control("a", "joining", true)),
                members(SELF, control("c", "up", false)))) {
            assertThat(dismissedAfter(outage)).isEqualTo(NEVER);
            assertThat(dismissedAfter(members(SELF))).isEqualTo(71);
        }
    }

    @Test
    void shouldLeaveTheDecisionToTheControlNodeThatMachinesTryFirst() {
        assertThat(dismissedAfter(members(SELF, FIRST))).isEqualTo(NEVER);
        assertThat(dismissedAfter(members(SELF, control("c", "up", true)))).isEqualTo(71);
    }

    @Test
    void shouldNotShortenTheWaitForTheHoldersOfARun() {
        dismissedAfter(members(SELF, POD));
        assertThat(dismissedAfter(Optional.of(new Attendance(List.of(SELF), true, Set.of()))))
                .isEqualTo(120);
        assertThat(dismissedAfter(Optional.of(new Attendance(List.of(SELF), true, Set.of("pod")))))
                .isEqualTo(NEVER);
        assertThat(dismissedAfter(members(SELF))).isEqualTo(1);
    }

    /** When a new worker joins, the run shows no wait until it has found out whose state it lacks. */
    @Test
    void shouldKeepTheLongerTimeUntilTheMachineReturns() {
        dismissedAfter(members(SELF, POD));
        absences.update(MACHINES, () -> Optional.of(new Attendance(List.of(SELF), true, Set.of())), 1000, nowMs);

        assertThat(dismissedAfter(members(SELF))).isEqualTo(120);

        dismissedAfter(members(SELF, POD));
        assertThat(dismissedAfter(members(SELF))).isEqualTo(10);
    }
}
