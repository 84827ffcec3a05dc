package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;
import org.steelworks.core.device.Work;
import org.steelworks.core.job.JobState;
import org.steelworks.core.run.machine.AuditSettings;

/** Scenarios in which one job finds a device wrong that has spoiled another job. */
class VerdictScenarioTest {
    @Test
    void shouldMarkAStepOfAGenerationThatNeverReachedTheDisk() {
        Scenario.run(3, scenario -> {
            scenario.serveOnly(0);
            SimJob spoiled = scenario.submit(1, 20);
            scenario.awaitSteps(spoiled, 2);

            spoilOnAFullDisk(scenario, spoiled);
            findTheDevice(scenario);

            assertThat(scenario.view(spoiled).trust().devices()).containsExactly("host-1/w1");
        });
    }

    /** The restarted coordinator does not know when the device joined. That may have been before its clean audit. */
    @Test
    void shouldMarkWorkThatMayHaveBegunBeforeTheLastCleanAudit() {
        Scenario.run(3, scenario -> {
            scenario.serveOnly(0);
            SimJob spoiled = scenario.submit(1, 35);
            scenario.awaitSteps(spoiled, 1);
            scenario.serveOnly(0, 1, 2);
            SimJob audited = scenario.submitAudited(2, 2);
            scenario.awaitState(audited, JobState.SUCCEEDED);
            assertThat(scenario.members(audited)).containsExactly(1, 2);
            assertThat(scenario.view(audited).trust().state()).isEqualTo(Trust.State.AUDITED);

            spoilOnAFullDisk(scenario, spoiled);
            findTheDevice(scenario);

            assertThat(scenario.world.sharedDevice.finding().cleanMs()).isPositive();
            assertThat(scenario.view(spoiled).trust().devices()).containsExactly("host-1/w1");
            assertThat(scenario.view(audited).isRevoked()).isTrue();
        });
    }

    /** The device of slot 1 joins the job and leaves it again. The coordinator restarts before the folder learns of that. */
    private static void spoilOnAFullDisk(Scenario scenario, SimJob job) {
        SimWorld world = scenario.world;
        job.auditsUnwritable = true;
        world.sharedDevice.turnWrong(scenario.slot(1));
        scenario.serveOnly(0, 1);
        world.user.scale(job, 2);
        scenario.awaitMembers(job, 0, 1);
        scenario.awaitSteps(job, 3);
        scenario.serveOnly(0);
        scenario.awaitMembers(job, 0);
        scenario.awaitSteps(job, 1);

        SimRunFiles files = job.files;
        job.launch.crash();
        scenario.await("the end of the coordinator", () -> !files.holdsFolder());
        assertThat(job.audits.devices().work()).map(Work::worker).containsOnly("host-0/w0");
        job.auditsUnwritable = false;
        scenario.awaitState(job, JobState.SUCCEEDED);
        assertThat(job.devices.isSpoiled()).isTrue();
        assertThat(scenario.view(job).isDoubtful()).isFalse();
    }

    /** The steps wait for a full disk. They are written together with their replay, which differs. */
    @Test
    void shouldRepairStepsThatReachTheLedgerAsTheRunFails() {
        Scenario.run(3, scenario -> {
            SimWorld world = scenario.world;
            scenario.serveOnly(1);
            world.diskFull = true;
            SimJob failed = scenario.submit(1, 10, job -> job.ownerRepairs = true);
            scenario.awaitSteps(failed, 1);
            world.sharedDevice.turnWrong(scenario.slot(1));
            scenario.awaitSteps(failed, 4);
            scenario.slot(1).kill();
            scenario.await("the replay of step 1", () -> failed.lastAcceptedStep == 1);
            assertThat(failed.ledger).isEmpty();
            world.diskFull = false;
            scenario.awaitState(failed, JobState.FAILED);
            assertThat(scenario.view(failed).reason()).contains("replayed step differs");
            assertThat(failed.devices.isSpoiled()).isTrue();

            findTheDevice(scenario);

            assertThat(scenario.view(failed).state()).isEqualTo(JobState.SUCCEEDED);
            assertThat(failed.rollbacks).isOne();
            assertThat(failed.devices.isSpoiled()).isFalse();
        });
    }

    @Test
    void shouldDoubtOnlyTheWorkAfterTheLastCleanAuditOfAFaultThatReturns() {
        Scenario.run(3, scenario -> {
            SimSharedDevice device = scenario.world.sharedDevice;
            device.turnWrong(scenario.slot(1));
            SimJob before = scenario.completeAlone(1);
            device.recover();
            scenario.serveOnly(0, 1, 2);
            SimJob audited = scenario.submitAudited(3, 2);
            scenario.awaitState(audited, JobState.SUCCEEDED);
            device.relapse();
            SimJob after = scenario.completeAlone(1);
            assertThat(List.of(before, after)).allMatch(job -> job.devices.isSpoiled());

            findTheDevice(scenario);

            assertThat(Stream.of(before, audited, after)
                            .map(job -> scenario.view(job).trust().state()))
                    .containsExactly(Trust.State.UNCHECKED, Trust.State.UNCHECKED, Trust.State.DOUBTFUL);
            assertThat(List.of(before, audited))
                    .allMatch(job -> scenario.view(job).isRevoked());
        });
    }

    @Test
    void shouldRevokeTheLabelOfAJobThatAFaultSpoiledBetweenAuditsAndRestoreItByAResume() {
        Scenario.run(3, scenario -> {
            SimSharedDevice device = scenario.world.sharedDevice;
            device.isAttended = false;
            SimJob job = spoilBetweenAudits(scenario, 12);
            scenario.awaitState(job, JobState.SUCCEEDED);
            assertThat(scenario.view(job).trust().state()).isEqualTo(Trust.State.AUDITED);

            device.relapse();
            findTheDevice(scenario);
            device.repair();
            scenario.await("the readmission", scenario.slot(1)::isInService);
            assertThat(scenario.view(job).trust().revokedSteps()).contains(new Trust.Steps(1, 12));
            assertThat(job.rollbacks).isZero();

            scenario.world.user.repair(job);
            scenario.await("the rollback", () -> job.rollbacks == 1);
            scenario.await("the label", () -> scenario.view(job).trust().state() == Trust.State.AUDITED);
            assertThat(job.devices.isSpoiled()).isFalse();
        });
    }

    @Test
    void shouldKeepTheRevokedStepsOfTheJobThatFindsTheDevice() {
        Scenario.run(3, scenario -> {
            SimJob job = spoilBetweenAudits(scenario, 40);
            scenario.await("a checkpoint after the audit", () -> job.newestCheckpoint() > 12);

            scenario.world.sharedDevice.relapse();
            scenario.finish();

            assertThat(job.rollbacks).isOne();
            assertThat(job.chapter.step()).isPositive();
            assertThat(scenario.view(job).trust().revokedSteps()).contains(new Trust.Steps(1, job.chapter.step()));
        });
    }

    /** The device of slot 1 is wrong in the first steps, and right again at the first audit in step 12. */
    private static SimJob spoilBetweenAudits(Scenario scenario, int steps) {
        scenario.world.sharedDevice.turnWrong(scenario.slot(1));
        SimJob job = scenario.submit(3, steps, recipe -> {
            recipe.reference = new SimValues(3, 2, steps, 10, 4, 0, false);
            recipe.devices.settings = new AuditSettings(12, true, true);
        });
        scenario.awaitSteps(job, 2);
        scenario.world.sharedDevice.recover();
        scenario.await("a spoiled ledger", job.devices::isSpoiled);
        return job;
    }

    /** The other party has passed an audit since the dispute, so the verdict does not explain its earlier steps. */
    @Test
    void shouldKeepADisputeInAForkThatTheVerdictDoesNotReach() {
        Scenario.run(3, scenario -> {
            scenario.world.sharedDevice.turnWrong(scenario.slot(1));
            scenario.world.sharedDevice.isAttended = false;
            scenario.serveOnly(0);
            SimJob parent = scenario.submit(1, 30, job -> {
                job.maxWorkers = 3;
                job.reference = new SimValues(3, 2, 30, 10, 1, 0, false);
                job.devices.settings = new AuditSettings(2, true, true);
            });
            scenario.await("a checkpoint", () -> parent.newestCheckpoint() > 0);
            scenario.serveOnly(0, 1);
            scenario.await("the dispute", () -> !parent.audits.disputed().isEmpty());
            scenario.serveOnly(0);
            scenario.await("the departure", () -> !scenario.slot(1).isListed());
            scenario.serveOnly(0, 2);
            scenario.await("a clean audit", () -> parent.audits.lastCleanStep() > 0);
            scenario.serveOnly(0, 1, 2);
            scenario.await(
                    "the rollback",
                    () -> parent.rollbacks > 0 && parent.audits.rollback() == null && !parent.devices.isSpoiled());

            SimJob fork = parent.fork();
            scenario.world.user.submit(fork);
            scenario.finish();

            assertThat(fork.devices.wasTouched()).isFalse();
            assertThat(scenario.view(fork).isDoubtful()).isTrue();
            assertThat(scenario.view(fork).trust().inherited()).isTrue();
        });
    }

    /** Runs a job with enough workers for a vote, and then lets all jobs end. */
    private static void findTheDevice(Scenario scenario) {
        scenario.serveOnly(0, 1, 2);
        scenario.submitAudited(3, 4);
        scenario.await("the exclusion of the device", scenario.slot(1)::isExcluded);
        scenario.finish();
    }
}
