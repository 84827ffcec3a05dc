package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.run.machine.AuditSettings;

/** Scenarios in which a wrong GPU moves to another worker, or is replaced. */
class CardScenarioTest {
    @Test
    void shouldMarkTheWorkOfACardAndNotThatOfItsNewWorker() {
        Scenario.runOnGpus(3, scenario -> {
            SimCard wrong = scenario.slot(0).card();
            scenario.world.sharedDevice.turnWrong(scenario.slot(0));
            SimJob spoiled = scenario.completeAlone(0);
            SimJob healthy = scenario.completeAlone(1);
            assertThat(spoiled.devices.isSpoiled()).isTrue();

            scenario.world.cards.swap(scenario.slot(0), scenario.slot(1));
            scenario.serveOnly(0, 1, 2);
            scenario.submitAudited(3, 4);
            scenario.await("the exclusion of the card", scenario.slot(1)::isExcluded);
            scenario.finish();

            assertThat(scenario.view(spoiled).trust().devices()).containsExactly(wrong.uuid());
            assertThat(scenario.view(healthy).trust().state()).isEqualTo(Trust.State.UNCHECKED);
        });
    }

    /** Without an exclusion in the cluster, only the run keeps the worker out. */
    @Test
    void shouldTakeARefusedWorkerBackOnceItHasAnotherCard() {
        Scenario.runOnGpus(3, scenario -> {
            SimSharedDevice device = scenario.world.sharedDevice;
            device.excludesFaulty = false;
            device.isAttended = false;
            device.turnWrong(scenario.slot(0));
            SimJob job = scenario.submitAudited(3, 60);
            scenario.await("the rollback", () -> job.rollbacks > 0);
            scenario.awaitMembers(job, 1, 2);

            scenario.world.cards.replace(scenario.slot(0));

            scenario.awaitMembers(job, 0, 1, 2);
            scenario.finish();
            assertThat(scenario.view(job).trust().state()).isEqualTo(Trust.State.AUDITED);
        });
    }

    @Test
    void shouldExcludeACardThatPassesAnAuditBeforeItsFindingIsStored() {
        Scenario.runOnGpus(3, scenario -> {
            scenario.world.sharedDevice.turnWrong(scenario.slot(0));

            overtakeTheFinding(scenario);

            scenario.await("the exclusion of the card", scenario.slot(1)::isExcluded);
        });
    }

    @Test
    void shouldMarkTheWorkBeforeAFindingThatALaterAuditOvertook() {
        Scenario.runOnGpus(3, scenario -> {
            scenario.world.sharedDevice.turnWrong(scenario.slot(0));
            SimJob spoiled = scenario.completeAlone(0);
            assertThat(spoiled.devices.isSpoiled()).isTrue();

            overtakeTheFinding(scenario);

            scenario.await("the mark", () -> scenario.view(spoiled).isDoubtful());
        });
    }

    /**
     * A run finds the card of slot 0 wrong, but the scheduler cannot store that. The fault ends, and the card passes an audit
     * in slot 1. That audit reaches the journal first.
     */
    private static void overtakeTheFinding(Scenario scenario) {
        SimWorld world = scenario.world;
        world.sharedDevice.isAttended = false;
        scenario.serveOnly(0, 1, 2);
        SimJob job = scenario.submit(2, 30, recipe -> {
            recipe.maxWorkers = 3;
            recipe.devices.settings = new AuditSettings(2, true, true);
        });
        world.journal.refuses = event -> event instanceof JobEvent.DevicesChanged;
        scenario.await("the rollback", () -> job.rollbacks == 1);
        // The test, and not the scheduler, delays the exclusion.
        world.control.disturbance.extend(60_000 * MS);
        world.sharedDevice.recover();
        world.cards.swap(scenario.slot(0), scenario.slot(1));
        scenario.await("a clean audit of the card", () -> job.devices.escapedOwnAudit);
        assertThat(world.sharedDevice.finding()).isNull();
        world.journal.refuses = event -> false;
    }

    /** The slot's answer to the claim is the only message that names the card. */
    @Test
    void shouldKnowTheCardOfAWorkerWhoseAnswerToTheClaimWasLost() {
        Scenario.runOnGpus(3, scenario -> {
            SimSlot slot = scenario.slot(0);
            scenario.world.sharedDevice.turnWrong(slot);
            SimJob spoiled = scenario.completeAlone(0);
            scenario.serveOnly(0, 1, 2);

            slot.losesAnswerToClaim = true;
            scenario.submitAudited(3, 4);
            scenario.await("the exclusion of the card", slot::isExcluded);
            assertThat(slot.losesAnswerToClaim)
                    .as("an answer has yet to be lost")
                    .isFalse();
            scenario.finish();

            assertThat(scenario.view(spoiled).trust().devices())
                    .containsExactly(slot.card().uuid());
        });
    }

    /** The journal names only the worker, so the run cannot know that a healthy card computed those steps. */
    @Test
    void shouldRepeatUnrecordedStepsOfAWorkerThatOnceHadAWrongCard() {
        Scenario.runOnGpus(3, scenario -> {
            SimWorld world = scenario.world;
            world.sharedDevice.isAttended = false;
            world.sharedDevice.turnWrong(scenario.slot(0));
            SimJob audited = scenario.submitAudited(3, 4);
            scenario.awaitState(audited, JobState.SUCCEEDED);
            world.cards.swap(scenario.slot(0), scenario.slot(1));
            scenario.await("the exclusion of the card", scenario.slot(1)::isExcluded);
            scenario.serveOnly(0);

            SimJob job = scenario.submit(1, 20);
            scenario.await("the open folder", () -> job.files != null && job.files.isOpen());
            world.diskFull = true;
            scenario.awaitSteps(job, 3);
            world.control.kill();
            world.diskFull = false;
            scenario.finish();

            assertThat(job.devices.wasTouched()).isFalse();
            assertThat(job.rollbacks).isOne();
            assertThat(scenario.view(job).state()).isEqualTo(JobState.SUCCEEDED);
            assertThat(scenario.view(job).isDoubtful()).isFalse();
        });
    }

    /** The record has one finding for the card, under the name of its first worker. */
    @Test
    void shouldReadmitBothWorkersUnderWhichARunFoundACardWrong() {
        Scenario.runOnGpus(4, scenario -> {
            SimSharedDevice device = scenario.world.sharedDevice;
            device.excludesFaulty = false;
            device.isAttended = false;
            device.turnWrong(scenario.slot(0));
            SimJob job = scenario.submitAudited(3, 60);
            scenario.await("the first verdict", () -> job.rollbacks == 1);
            scenario.serveOnly(1, 2, 3);
            scenario.world.cards.swap(scenario.slot(0), scenario.slot(1));
            scenario.await(
                    "the second verdict", () -> job.devices.record.faulty().size() == 2);
            assertThat(device.finding().worker()).isEqualTo("host-0/w0");

            device.repair();
            scenario.serveOnly(0, 1, 2);

            scenario.awaitMembers(job, 0, 1, 2);
        });
    }

    @Test
    void shouldMoveAnExclusionWithItsCardAndAdmitAReplacement() {
        Scenario.runOnGpus(3, scenario -> {
            SimWorld world = scenario.world;
            world.sharedDevice.isAttended = false;
            world.sharedDevice.turnWrong(scenario.slot(0));
            SimJob job = scenario.submitAudited(3, 30);
            scenario.await("the exclusion of the card", scenario.slot(0)::isExcluded);

            world.cards.swap(scenario.slot(0), scenario.slot(1));
            scenario.await("the exclusion under the new name", scenario.slot(1)::isExcluded);
            scenario.await("the return of the old name", scenario.slot(0)::isInService);
            world.cards.replace(scenario.slot(1));
            scenario.await("the admission of the new card", scenario.slot(1)::isInService);
            scenario.finish();

            assertThat(scenario.members(job)).containsExactly(0, 1, 2);
            assertThat(job.rollbacks).isOne();
            assertThat(job.devices.isSpoiled()).isFalse();
        });
    }
}
