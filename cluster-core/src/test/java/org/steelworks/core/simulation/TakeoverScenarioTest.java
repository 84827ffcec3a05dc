package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.run.machine.RunNotice;

/** Scenarios in which a frozen scheduler wakes after another has taken over. */
class TakeoverScenarioTest {
    @Test
    void shouldRefuseTheWriteOfASupersededSchedulerAndLoseNoStep() {
        Scenario.run(2, scenario -> {
            SimJob job = wakeWithAnOldRequest(scenario);

            assertThat(priorities(scenario)).containsExactly(5, 1);
            assertThat(scenario.world.journal.events(JobEvent.SchedulerStarted.class))
                    .map(JobEvent::fence)
                    .containsExactly(1L, 2L);
            scenario.finish();
            assertThat(scenario.view(job).priority()).isOne();
            assertThat(scenario.view(job).lostSteps()).isZero();
        });
    }

    /** The primary key and the fencing numbers each suffice. Here the database stores the late write. */
    @Test
    void shouldIgnoreAStoredEventOfASupersededScheduler() {
        Scenario.run(2, world -> world.journal.appendsLateWrites = true, scenario -> {
            SimJob job = wakeWithAnOldRequest(scenario);
            assertThat(priorities(scenario)).containsExactly(5, 1, 5);

            scenario.world.control.kill();
            scenario.finish();

            assertThat(scenario.view(job).priority()).isOne();
        });
    }

    /** The feed runs on the control node, so the workers wait for data during the outage. */
    @Test
    void shouldReportASlowFeedButNotTheOutageOfATakeover() {
        Scenario.run(2, scenario -> {
            SimWorld world = scenario.world;
            SimJob job = scenario.submit(2, 400);
            scenario.awaitState(job, JobState.RUNNING);
            scenario.awaitSteps(job, 5);

            // A takeover that moves the feed also replaces the generation, so one takeover may not suffice.
            for (int takeover = 0; takeover < 3; takeover++) {
                job.feedSilentUntilNs = world.now() + 10_000 * MS;
                world.control.supersede(10_000 * MS, 100 * MS, 100 * MS);
                scenario.passSeconds(15);
                scenario.awaitSteps(job, 70);
            }
            assertThat(job.events.ofType(RunNotice.Type.DATA_SLOW)).isEmpty();

            for (int stall = 0; stall < 8; stall++) {
                job.feedSilentUntilNs = world.now() + 4_000 * MS;
                scenario.passSeconds(8);
            }
            assertThat(job.events.ofType(RunNotice.Type.DATA_SLOW)).isNotEmpty();
        });
    }

    /**
     * The frozen scheduler has a request for priority 5 in its mailbox. The user repeats it to the successor, and then asks for
     * priority 1. Only then does the first scheduler wake.
     */
    private static SimJob wakeWithAnOldRequest(Scenario scenario) {
        SimWorld world = scenario.world;
        SimJob job = scenario.submit(2, 40);
        scenario.awaitState(job, JobState.RUNNING);
        scenario.awaitSteps(job, 2);

        world.control.supersede(1000 * MS, 3000 * MS, 3000 * MS);
        world.user.setPriority(job, 5);
        world.user.setPriority(job, 1);
        scenario.await("both requests", () -> scenario.view(job).priority() == 1);
        assertThat(world.times(Situation.WRITE_OF_A_SUPERSEDED_NODE)).isZero();
        scenario.await("the end of the superseded process", () -> !world.control.hasTwoProcesses());
        assertThat(world.times(Situation.WRITE_OF_A_SUPERSEDED_NODE)).isPositive();
        return job;
    }

    private static List<Integer> priorities(Scenario scenario) {
        return scenario.world.journal.events(JobEvent.PriorityChanged.class).stream()
                .map(JobEvent.PriorityChanged::priority)
                .toList();
    }
}
