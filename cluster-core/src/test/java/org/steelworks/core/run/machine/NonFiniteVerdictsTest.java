package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Member;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

class NonFiniteVerdictsTest extends TrainingFixture {
    private static final Reason DESCRIPTION = ReasonCode.NON_FINITE.of(7, "loss");

    private void trainToStep6(PlanSettingsBuilder settings) {
        start(3, settings);
        decide(6);
        effects.clear();
    }

    private void failStep7(long digest, Integer... failing) {
        reportFromAll(new StepNotice.NonFinite(
                machine.generationNumber(), 7, new Digest128(digest, 0), "loss", List.of(failing)));
    }

    @Test
    void shouldRepeatTheStepWithOtherLeavesOnEachWorker() {
        trainToStep6(recipe());
        List<LeafRange> before = machine.plan().generation().ranges();

        failStep7(1, 1);

        assertThat(effects.events)
                .containsExactly(
                        notice(Type.NON_FINITE, 7, DESCRIPTION),
                        notice(Type.STOPPING, 5, ReasonCode.NON_FINITE_RETRIED.of(DESCRIPTION)));
        regroupAt(6);
        assertThat(machine.plan().inspectStep()).isEqualTo(7);
        assertThat(machine.plan().generation().ranges()).containsExactly(before.get(1), before.get(2), before.get(0));
    }

    @Test
    void shouldExcludeAWorkerThatFailsOnLeavesThatAreFiniteElsewhere() {
        trainToStep6(recipe());
        for (int attempt = 0; attempt < 2; attempt++) {
            failStep7(1, 1);
            regroupAt(6);
        }
        effects.clear();
        nowNs = 10 * SECOND;

        failStep7(1, 1);

        Member faulty = members.remove(1);
        Reason reason = ReasonCode.NON_FINITE_DEVICE.of("n/w1", 7);
        assertThat(effects.log)
                .containsSubsequence(
                        new PortCall.OnFinding(faulty.worker(), reason),
                        new PortCall.StoreAudits(effects.audits),
                        new PortCall.ExcludeFaulty(faulty, reason));
        assertThat(effects.audits.faulty()).containsExactly("n/w1");
        assertThat(causes(Type.STOPPING)).containsExactly(reason);
        regroupAt(6);
        assertThat(machine.plan().inspectStep()).isZero();
        nowNs = 12 * SECOND;
        decide(7);
        assertThat(effects.events(Type.RECOVERED))
                .extracting(RunNotice::recoverySeconds)
                .containsExactly(2.0);
    }

    @Test
    void shouldSkipAStepThatFailsEverywhereIfTheRecipeSaysSo() {
        trainToStep6(recipe().skipNonFinite());
        failStep7(1, 0, 1, 2);
        regroupAt(6);

        failStep7(1, 0, 1, 2);

        assertThat(effects.events)
                .endsWith(
                        notice(Type.SKIPPED, 7, ReasonCode.NON_FINITE_COUNT.of(1, 7)),
                        notice(Type.STOPPING, 5, ReasonCode.NON_FINITE_SKIPPED.of(DESCRIPTION)));
        regroupAt(6);
        assertThat(machine.plan().skipStep()).isEqualTo(7);
    }

    @Test
    void shouldOtherwiseSaveTheLastGoodStepBeforeItFails() {
        trainToStep6(recipe());
        failStep7(1, 0, 1, 2);
        regroupAt(6);

        failStep7(1, 0, 1, 2);

        assertThat(causes(Type.STOPPING))
                .endsWith(ReasonCode.RUN_FAILS.of(ReasonCode.NON_FINITE_STOPS.of(DESCRIPTION)));
        journalPlanAt(6);
        assertThat(machine.plan().lastStep()).isEqualTo(6);
        assertThat(machine.plan().snapshotBase()).isTrue();
    }

    @Test
    void shouldFailWithoutSavingAfterFourDifferentResults() {
        trainToStep6(recipe().skipNonFinite());
        for (long digest = 1; digest < 4; digest++) {
            failStep7(digest);
            regroupAt(6);
        }

        failStep7(4);

        assertThat(effects.all(PortCall.Failed.class))
                .containsExactly(new PortCall.Failed(ReasonCode.NON_FINITE_VARIES.of(DESCRIPTION, 4)));
    }
}
