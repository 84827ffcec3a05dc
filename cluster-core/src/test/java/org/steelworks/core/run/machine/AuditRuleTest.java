package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.id.WorkerId;

class AuditRuleTest {
    private static final WorkerId A = new WorkerId("a", 0);
    private static final WorkerId B = new WorkerId("b", 0);
    private static final WorkerId C = new WorkerId("c", 0);
    private static final WorkerId D = new WorkerId("d", 0);
    private static final List<WorkerId> THREE = List.of(A, B, C);

    private static AuditRule.Attempt agreement() {
        return new AuditRule.Attempt(THREE, new AuditResult(List.of(), List.of(), 0, List.of()));
    }

    private static AuditRule.Attempt mismatch(List<WorkerId> workers, Integer... suspects) {
        return new AuditRule.Attempt(workers, new AuditResult(List.of(suspects), List.of(suspects), 0, List.of()));
    }

    private static AuditRule.Attempt vote(List<WorkerId> workers, WorkerId loser, int outvoted) {
        List<Integer> members = List.of(workers.indexOf(loser));
        return new AuditRule.Attempt(workers, new AuditResult(members, members, outvoted, List.of()));
    }

    private static AuditRule.Verdict decide(AuditRule.Attempt... attempts) {
        return AuditRule.decide(List.of(attempts));
    }

    @Test
    void shouldFindNoFaultIfNoComputedResultDiffers() {
        AuditResult otherWeights = new AuditResult(List.of(), List.of(), 0, List.of(1));

        assertThat(decide(agreement())).isEqualTo(new AuditRule.Clean());
        assertThat(decide(new AuditRule.Attempt(THREE, otherWeights), agreement()))
                .isEqualTo(new AuditRule.Clean());
    }

    @Test
    void shouldBlameADeviceOnceItIsOutvotedSixTimes() {
        assertThat(decide(mismatch(THREE, 0, 1))).isEqualTo(new AuditRule.Repeat());
        assertThat(decide(mismatch(THREE, 0, 1), vote(THREE, B, 3), vote(THREE, B, 2)))
                .isEqualTo(new AuditRule.Repeat());
        assertThat(decide(mismatch(THREE, 0, 1), vote(THREE, B, 3), vote(THREE, B, 3)))
                .isEqualTo(new AuditRule.FaultyDevice(B));
    }

    @Test
    void shouldBlameNobodyIfTwoDevicesAreOutvoted() {
        assertThat(decide(vote(THREE, B, 3), vote(THREE, C, 6))).isEqualTo(new AuditRule.Unexplained());
    }

    @Test
    void shouldBlameNobodyIfNoSingleDeviceExplainsAnAttempt() {
        AuditResult result = new AuditResult(List.of(0, 1, 2), List.of(), 6, List.of());

        assertThat(decide(new AuditRule.Attempt(THREE, result))).isEqualTo(new AuditRule.Unexplained());
    }

    @Test
    void shouldBlameNobodyWithTwoWorkers() {
        assertThat(decide(mismatch(List.of(A, B), 0, 1))).isEqualTo(new AuditRule.Unexplained());
        assertThat(decide(vote(THREE, B, 3), mismatch(List.of(A, B), 0, 1))).isEqualTo(new AuditRule.Unexplained());
    }

    @Test
    void shouldLetAnIntermittentFaultPassOneVoteButNotTwo() {
        assertThat(decide(vote(THREE, C, 3), agreement())).isEqualTo(new AuditRule.Repeat());
        assertThat(decide(vote(THREE, C, 3), agreement(), vote(THREE, C, 3))).isEqualTo(new AuditRule.FaultyDevice(C));
        assertThat(decide(vote(THREE, C, 3), agreement(), agreement())).isEqualTo(new AuditRule.Unexplained());
    }

    @Test
    void shouldFollowAWorkerWhoseIndexChanges() {
        assertThat(decide(vote(THREE, C, 3), vote(List.of(B, C, D), C, 3))).isEqualTo(new AuditRule.FaultyDevice(C));
    }

    @Test
    void shouldEndTheVotesWhenTheSuspectHasLeft() {
        AuditRule.Attempt withoutSuspect =
                new AuditRule.Attempt(List.of(B, C, D), agreement().result());

        assertThat(decide(vote(THREE, A, 3), withoutSuspect)).isEqualTo(new AuditRule.Unexplained());
    }
}
