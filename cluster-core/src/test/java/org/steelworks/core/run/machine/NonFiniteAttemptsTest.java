package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.ReasonCode;

class NonFiniteAttemptsTest {
    private static final List<Member> THREE = GenerationPlanBuilder.members("a/w0", "a/w1", "a/w2");

    private final NonFiniteAttempts attempts = new NonFiniteAttempts();
    private List<Member> members = THREE;
    private long digest = 1;
    private String what = "gradient";

    /** Plans an attempt as the coordinator does, in which the members with these indices compute NaN. */
    private NonFiniteRule.Diagnosis fail(long step, Integer... failing) {
        Machines machines = Machines.of(members);
        GenerationPlan plan = new GenerationPlanBuilder(members)
                .ranges(RankPlan.of(members.size(), machines)
                        .rotated(attempts.rotation(machines))
                        .ranges())
                .inspectStep(attempts.stepToInspect(step - 1))
                .build();
        return attempts.recordAttempt(
                plan, new StepNotice.NonFinite(1, step, new Digest128(digest, 0), what, List.of(failing)));
    }

    @Test
    void shouldBlameAWorkerOnlyOnTheEvidenceOfInspectedAttempts() {
        assertThat(fail(7, 1)).isEqualTo(new NonFiniteRule.Undecided());
        assertThat(fail(7, 1)).isEqualTo(new NonFiniteRule.Undecided());
        assertThat(fail(7, 1))
                .isEqualTo(new NonFiniteRule.FaultyDevice(THREE.get(1).worker()));
    }

    @Test
    void shouldBlameTheDataOnlyIfADigestRepeats() {
        fail(7, 0, 1, 2);
        digest = 2;

        assertThat(fail(7, 0, 1, 2)).isEqualTo(new NonFiniteRule.Undecided());
        assertThat(fail(7, 0, 1, 2)).isEqualTo(new NonFiniteRule.Reproducible());
    }

    @Test
    void shouldDescribeTheFirstAttemptOfTheLatestStep() {
        fail(7);
        what = "loss";
        digest = 2;
        fail(7);
        assertThat(attempts.description()).isEqualTo(ReasonCode.NON_FINITE.of(7, "gradient"));

        fail(9);

        assertThat(attempts.description()).isEqualTo(ReasonCode.NON_FINITE.of(9, "loss"));
        assertThat(attempts.rotation(Machines.of(THREE))).isEqualTo(1);
        digest = 1;
        assertThat(fail(9)).as("the digest of step 7 proves nothing").isEqualTo(new NonFiniteRule.Undecided());
    }

    @Test
    void shouldInspectTheStepUntilItIsDecidedOrForgotten() {
        fail(7);
        assertThat(attempts.stepToInspect(3)).isEqualTo(7);
        assertThat(attempts.stepToInspect(7)).isZero();

        attempts.reset();

        assertThat(attempts.stepToInspect(3)).isZero();
        assertThat(attempts.rotation(Machines.of(THREE))).isZero();
    }

    @Test
    void shouldRotateByOneWorkerOnOneMachineAndOtherwiseByTheLargestMachine() {
        Machines two = Machines.of(GenerationPlanBuilder.members("a/w0", "a/w1", "b/w0", "b/w1", "b/w2"));
        List<List<Integer>> rotations = new ArrayList<>();

        for (int attempt = 0; attempt < 3; attempt++) {
            fail(7);
            rotations.add(List.of(attempts.rotation(Machines.of(THREE)), attempts.rotation(two)));
        }

        assertThat(rotations).containsExactly(List.of(1, 3), List.of(2, 1), List.of(0, 4));
    }

    @Test
    void shouldKeepTheNewestSixteenAttemptsWhileWorkersComeAndGo() {
        for (digest = 1; digest <= 20; digest++) {
            members = THREE.subList(0, digest % 2 == 0 ? 2 : 3);
            assertThat(fail(7)).isEqualTo(new NonFiniteRule.Undecided());
        }
        members = THREE;

        for (digest = 1; digest <= 3; digest++) {
            assertThat(fail(7)).isEqualTo(new NonFiniteRule.Undecided());
        }

        assertThat(fail(7)).isEqualTo(new NonFiniteRule.Unexplained(16));
    }
}
