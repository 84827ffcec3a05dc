package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import org.junit.jupiter.api.Test;
import org.steelworks.core.job.JobState;

/** Scenarios in which the journal goes back while a wrong device matters. */
class HistoryScenarioTest {
    /** The run's journal then says that the run is complete, and its folder has only the first steps of the repair. */
    @Test
    void shouldFinishARepairThatTheJournalHasForgotten() {
        Scenario.run(3, world -> world.witnesses.enabled = true, scenario -> {
            scenario.world.sharedDevice.turnWrong(scenario.slot(0));
            scenario.serveOnly(0);
            SimJob job = scenario.submit(1, 10, recipe -> recipe.ownerRepairs = true);
            scenario.awaitState(job, JobState.SUCCEEDED);
            int dump = scenario.world.journal.countCommits();
            scenario.serveOnly(0, 1, 2);
            scenario.submitAudited(3, 4);
            scenario.awaitState(job, JobState.RUNNING);
            assertThat(job.rollbacks).isOne();

            restore(scenario, dump);
            scenario.finish();

            assertThat(job.ledger).hasSize(10);
            assertThat(job.devices.isSpoiled()).isFalse();
        });
    }

    /** The step was never recorded, and the journal has lost its generation. Only the folder knows who computed it. */
    @Test
    void shouldMarkStateThatReturnsFromAForgottenGeneration() {
        Scenario.run(4, world -> world.witnesses.enabled = true, scenario -> {
            SimWorld world = scenario.world;
            world.sharedDevice.turnWrong(scenario.slot(0));
            scenario.serveOnly(0, 1);
            SimJob job = scenario.submit(2, 10);
            scenario.await(
                    "the record of the workers", () -> !job.audits.devices().lacks(1));
            world.diskFull = true;
            scenario.awaitSteps(job, 3);

            restore(scenario, 0);
            scenario.slot(0).kill();
            scenario.slot(1).leaveClusterFor(10_000 * MS);
            scenario.serveOnly(1, 2, 3);
            world.diskFull = false;
            scenario.awaitMembers(job, 2, 3);
            scenario.slot(2).kill();
            scenario.slot(3).kill();
            scenario.serveOnly(1);
            scenario.awaitState(job, JobState.SUCCEEDED);
            assertThat(job.devices.isSpoiled()).isTrue();
            scenario.serveOnly(0, 1, 2);
            scenario.submitAudited(3, 4);
            scenario.finish();

            assertThat(scenario.view(job).isDoubtful()).isTrue();
        });
    }

    /** Restarts the control node on an earlier state of its database. */
    private static void restore(Scenario scenario, int commits) {
        scenario.await("current witnesses", scenario.world.witnesses::areBothCurrent);
        scenario.world.control.kill();
        scenario.world.journal.goBackTo(commits);
    }
}
