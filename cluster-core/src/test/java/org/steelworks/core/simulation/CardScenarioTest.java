package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;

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
