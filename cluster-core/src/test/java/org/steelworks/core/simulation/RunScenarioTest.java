package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.job.JobState;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.run.machine.AuditSettings;
import org.steelworks.core.run.machine.RunNotice;

/** Scenarios in which a run loses, releases or claims workers. */
class RunScenarioTest {
    /** The drain ends before the run's release arrives, so the slot never leaves the cluster's list. */
    @Test
    void shouldClaimASlotAgainWhoseDrainEndedBeforeItsRelease() {
        Scenario.run(2, scenario -> {
            SimJob job = scenario.submit(2, 60);
            SimSlot slot = scenario.slot(1);
            scenario.awaitSteps(job, 3);
            slot.killFor(3000 * MS);
            scenario.awaitMembers(job, 0);
            assertThat(slot.worker()).isNull();
            assertThat(slot.isClaimedBy(job.files)).isTrue();

            slot.setDrained(true);
            slot.setDrained(false);
            scenario.await("the release of the slot", () -> !slot.isClaimedBy(job.files));
            assertThat(slot.isListed()).isTrue();

            scenario.awaitMembers(job, 0, 1);
        });
    }

    @Test
    void shouldSaveBeforeTheOnlyHolderOfABucketIsDrained() {
        Scenario.run(2, scenario -> {
            SimJob job = scenario.submit(2, 10, recipe -> recipe.replicas = 1);
            scenario.awaitSteps(job, 3);
            assertThat(scenario.slot(0).worker().machine().heldBuckets().cardinality())
                    .isLessThan(job.reference.buckets);
            assertThat(job.checkpoints).isEmpty();

            scenario.slot(1).setDrained(true);
            scenario.awaitMembers(job, 0);

            assertThat(job.newestCheckpoint()).isGreaterThanOrEqualTo(3);
            scenario.finish();
            assertThat(scenario.view(job).lostSteps()).isZero();
        });
    }

    /** The new coordinator admits a worker only when it knows its GPU, so it has to repeat its claim. */
    @Test
    void shouldSaveTheStateOfADrainedWorkerWhoseAnswerToTheClaimWasLost() {
        Scenario.runOnGpus(2, scenario -> {
            SimJob job = scenario.submit(2, 20, recipe -> recipe.replicas = 1);
            SimSlot slot = scenario.slot(1);
            scenario.awaitSteps(job, 3);
            slot.losesAnswerToClaim = true;
            job.ifLaunched(SimLauncher.Launch::crash);
            scenario.await("the lost answer", () -> !slot.losesAnswerToClaim);

            slot.setDrained(true);
            scenario.awaitMembers(job, 0);

            assertThat(job.newestCheckpoint()).isGreaterThanOrEqualTo(3);
            scenario.finish();
            assertThat(scenario.view(job).lostSteps()).isZero();
        });
    }

    @Test
    void shouldSaveAStopBelowACheckpointThatARollbackDropped() {
        Scenario.run(3, scenario -> {
            scenario.world.sharedDevice.turnWrong(scenario.slot(1));
            SimJob job = scenario.submit(3, 12, recipe -> {
                recipe.reference = new SimValues(3, 2, 12, 10, 8, 0, false);
                recipe.devices.settings = new AuditSettings(10, true, true);
            });
            scenario.await("the checkpoint of step 8", () -> job.newestCheckpoint() == 8);
            scenario.await("the rollback", () -> job.rollbacks == 1);
            assertThat(job.checkpoints).isEmpty();
            scenario.world.user.scale(job, 2);
            scenario.await("step 2 of the new chapter", () -> job.ledger.size() >= 2);

            scenario.world.user.stop(job);
            scenario.awaitState(job, JobState.STOPPED);

            assertThat(job.newestCheckpoint()).isBetween(2L, 7L).isEqualTo(job.ledger.size());
        });
    }

    /** A drain saves step 3 without its validation. A worker that was cut off then returns, and has trained beyond that step. */
    @Test
    void shouldTakeASkippedValidationFromAWorkerThatReturnsWithLaterSteps() {
        Scenario.run(2, scenario -> {
            SimNetwork network = scenario.world.network;
            SimJob job = scenario.submit(1, 20);
            scenario.await(
                    "a ready worker",
                    () -> !job.events.ofType(RunNotice.Type.READY).isEmpty());
            scenario.awaitMembers(job, 0);
            network.separate(List.of(0), network.endsOtherThan(List.of(0)), 6000 * MS);
            scenario.slot(0).leaveClusterFor(6000 * MS);
            scenario.awaitMembers(job, 1);
            scenario.await("step 3", () -> scenario.slot(1).worker().machine().decided() == 3);
            scenario.slot(1).setDrained(true);
            scenario.await("the checkpoint of step 3", () -> job.newestCheckpoint() == 3);
            assertThat(job.ledger.get(2).validationLoss()).isNaN();

            scenario.awaitMembers(job, 0);
            assertThat(job.plan.base().step()).isGreaterThan(3);
            scenario.finish();

            assertThat(job.ledger.get(2)).isEqualTo(job.reference.decision(3));
        });
    }

    /** The first generation ends with a step that is not finite. All its notices arrive again during the second. */
    @Test
    void shouldIgnoreTheNoticesOfAnEarlierGeneration() {
        Scenario.run(2, scenario -> {
            List<WorkerProtocol.Notified> sent = new ArrayList<>();
            scenario.world.slots.forEach(slot -> slot.tap = message -> {
                if (message instanceof WorkerProtocol.Notified notified
                        && notified.notice().generation() == 1) {
                    sent.add(notified);
                }
            });
            SimJob job = scenario.submit(2, 12);
            scenario.awaitSteps(job, 2);
            scenario.slot(1).worker().injectNanLoss();
            scenario.await("a second generation", () -> job.generations == 2);
            scenario.awaitSteps(job, 2);
            assertThat(sent).anyMatch(notified -> notified.notice() instanceof StepNotice.NonFinite);
            int generations = job.generations;

            List.copyOf(sent)
                    .forEach(notified ->
                            scenario.slot(notified.member().worker().slot()).onFromProcess(notified));
            scenario.finish();

            assertThat(job.events.ofType(RunNotice.Type.NON_FINITE)).hasSize(1);
            assertThat(job.generations).isEqualTo(generations);
        });
    }
}
