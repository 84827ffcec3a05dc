package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;

/** Tests that a run saves its newest step before its last holder leaves, and before it ends. */
class DeparturesTest extends CoordinatorFixture {
    /** Runs a generation that trains no steps and only saves a checkpoint of its starting step. */
    private void runSaveOnlyGeneration(long step, long generation) {
        machine.onRecorded(step - 1, nowNs);
        machine.changes().onJournaled(generation, nowNs);
        for (Member member : effects.journaledPlan.generation().members()) {
            machine.onNotice(member, new StepNotice.Ready(generation), nowNs);
            machine.onNotice(
                    member,
                    new StepNotice.Finished(
                            generation,
                            step,
                            StableStep.unmeasured(decision(step)),
                            List.of(),
                            List.of(),
                            ValidationLosses.NONE),
                    nowNs);
        }
        machine.onRecorded(step, nowNs);
    }

    @Test
    void shouldSaveTheLastDecidedStepOnNodeShutdown() {
        startRun(member(0, 1), member(1, 1));

        machine.onRecorded(6, nowNs);
        machine.departures().onSuspended(nowNs);
        reportAllStoppedAt(7, 1);

        assertThat(effects.journaledPlan.lastStep()).isEqualTo(7);
        assertThat(effects.journaledPlan.snapshotBase()).isTrue();
        runSaveOnlyGeneration(7, 2);
        assertThat(effects.calls).doesNotContain("ended at 7");
        machine.onPublished(7, nowNs);
        assertThat(effects.calls).contains("ended at 7");
    }

    @Test
    void shouldReleaseADrainedWorkerAtOnceButSaveBeforeTheLastHolderLeaves() {
        startRun(member(0, 1), member(1, 1));
        machine.onRecorded(6, nowNs);

        machine.departures().onLeaving(members.remove(1), Reason.plain("drained"), nowNs);
        assertThat(effects.calls).contains("release 1");
        machine.departures().onLeaving(members.get(0), Reason.plain("drained"), nowNs);
        reportAllStoppedAt(7, 1);
        runSaveOnlyGeneration(7, 2);
        assertThat(effects.journaledPlan.snapshotBase()).isTrue();
        assertThat(effects.calls).doesNotContain("release 0");

        machine.onPublished(7, nowNs);
        assertThat(effects.calls).contains("release 0").doesNotContain("ended at 7");
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldCountAReturnedMemberAsAHolderOnlyIfItIsStillInTheGeneration(boolean keptItsState) {
        startRun(member(0, 1), member(1, 1));
        machine.onRecorded(6, nowNs);
        machine.onMissing(members.get(1), Reason.plain("unreachable"), nowNs);
        machine.onRegistered(members.get(1), keptItsState ? 1 : 0, nowNs);

        machine.departures().onLeaving(members.get(0), ReasonCode.SCALED_DOWN.of(), nowNs);

        assertThat(effects.calls.contains("release 0")).isEqualTo(keptItsState);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldTrainOnIfTheSaveForAPauseOrAShrinkFails(boolean pause) {
        startRun(member(0, 1), member(1, 1));
        machine.onRecorded(6, nowNs);
        machine.departures().onLeaving(members.remove(1), ReasonCode.SCALED_DOWN.of(), nowNs);
        if (pause) {
            machine.departures().onPauseRequested(nowNs);
        } else {
            machine.departures().onLeaving(members.get(0), ReasonCode.SCALED_DOWN.of(), nowNs);
        }
        reportAllStoppedAt(7, 1);
        runSaveOnlyGeneration(7, 2);
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(7);

        machine.saves().onFailed(7, Reason.plain("the disk is full"), nowNs);
        machine.onTick(nowNs);
        assertThat(machine.departures().canSave()).isFalse();
        if (pause) {
            machine.departures().onPauseRequested(nowNs);
        } else {
            machine.departures().onShrinkCancelled(nowNs);
        }
        reportAllStoppedAt(7, 2);

        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
        assertThat(effects.calls).doesNotContain("release 0", "ended at 7");
    }

    @Test
    void shouldExcludeAJoinerFromASaveOnlyGeneration() {
        startRun(member(0, 1), member(1, 1));

        machine.departures().onSuspended(nowNs);
        machine.changes().onStopReport(members.get(0), machine.generationNumber(), stopReportAt(7, 1), nowNs);
        machine.changes().onStopReport(members.get(1), machine.generationNumber(), StopReport.empty(), nowNs);

        assertThat(effects.journaledPlan.generation().members()).containsExactly(members.get(0));
    }

    @Test
    void shouldEndAtOnceIfNothingIsNewerThanTheCheckpoint() {
        CoordinatorMachine waiting = new CoordinatorMachine(settings(2), effects, 5, 5);
        waiting.departures().onSuspended(nowNs);
        assertThat(effects.calls).containsExactly("ended at 5");

        members.addAll(List.of(member(0, 1), member(1, 1)));
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));
        members.forEach(member ->
                machine.changes().onStopReport(member, machine.generationNumber(), StopReport.empty(), nowNs));
        assertThat(machine.phase()).isEqualTo(Phase.FINDING_BASE);
        machine.departures().onSuspended(nowNs);
        assertThat(machine.phase()).isEqualTo(Phase.ENDED);
    }

    @Test
    void shouldSaveTheLastDecidedStepBeforeItFails() {
        startRun(member(0, 1), member(1, 1));

        machine.onRecorded(6, nowNs);
        machine.departures().onFailure(Reason.plain("no blocks can be fed"), nowNs);
        reportAllStoppedAt(7, 1);
        runSaveOnlyGeneration(7, 2);
        assertThat(effects.calls).doesNotContain("failed: no blocks can be fed");
        machine.onPublished(7, nowNs);

        assertThat(effects.calls).contains("failed: no blocks can be fed").doesNotContain("ended at 7");
    }

    @Test
    void shouldFailInBoundedTimeWhenTheLastStepCannotBeSaved() {
        startRun(member(0, 1), member(1, 1));
        machine.onRecorded(6, nowNs);
        machine.departures().onFailure(Reason.plain("no blocks can be fed"), nowNs);
        reportAllStoppedAt(7, 1);
        runSaveOnlyGeneration(7, 2);
        machine.saves().onFailed(7, Reason.plain("No space left on device"), nowNs);

        for (int i = 0; i < 1000 && machine.phase() != Phase.ENDED; i++) {
            nowNs += SECOND / 10;
            machine.onTick(nowNs);
            if (machine.phase() == Phase.STOPPING) {
                reportAllStoppedAt(7, machine.generationNumber());
                runSaveOnlyGeneration(7, machine.generationNumber());
                machine.saves().onFailed(7, Reason.plain("No space left on device"), nowNs);
            }
        }

        assertThat(effects.calls.get(effects.calls.size() - 1))
                .startsWith("failed: no blocks can be fed; the checkpoint of step 7 could not be written:"
                        + " No space left on device");
        assertThat(nowNs).isLessThan(100 * SECOND);
    }
}
