package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.run.machine.AuditSettings;

/**
 * A cluster without random faults, which a test drives step by step. The test injects each fault itself, and awaits each
 * situation that it needs. Every invariant is checked, as in a random schedule. The seed changes only delays and the
 * workers' use of shared memory, so a scenario must pass with every seed.
 */
final class Scenario {
    private static final int SEEDS = Integer.getInteger("steel.scenario.seeds", 2);
    private static final long PATIENCE_NS = 120_000 * MS;

    final SimWorld world;

    private Scenario(long seed, int workers) {
        world = new SimWorld(seed, false);
        world.minTickNs = 100 * MS;
        world.leafNs = 200 * MS;
        world.failOnIdleWorkers = true;
        IntStream.range(0, workers).forEach(world::addSlot);
    }

    /** Runs the script for each seed, on a cluster with one worker on each machine. */
    static void run(int workers, Consumer<Scenario> script) {
        run(workers, world -> {}, script);
    }

    /** Like {@link #run}, with a GPU for each worker. */
    static void runOnGpus(int workers, Consumer<Scenario> script) {
        run(workers, world -> world.kinds.useGpus(), script);
    }

    /** @param setup changes the cluster before it starts */
    static void run(int workers, Consumer<SimWorld> setup, Consumer<Scenario> script) {
        for (long seed : SimCoverage.seeds(SEEDS)) {
            Scenario scenario = new Scenario(seed, workers);
            setup.accept(scenario.world);
            scenario.world.drive(() -> {
                scenario.world.slots.forEach(SimSlot::boot);
                script.accept(scenario);
            });
        }
    }

    /** Submits a job with exactly so many workers. It has no audits, saves only its last step, and nobody repairs it. */
    SimJob submit(int workers, int steps) {
        return submit(workers, steps, job -> {});
    }

    SimJob submit(int workers, int steps, Consumer<SimJob> changes) {
        SimJob job = new SimJob(world, new SimValues(3, 2, steps, 10, steps, 0, false));
        job.minWorkers = workers;
        job.maxWorkers = workers;
        job.devices.settings = AuditSettings.OFF;
        job.ownerRepairs = false;
        changes.accept(job);
        world.user.submit(job);
        return job;
    }

    /** Submits a job that is audited in every second step. */
    SimJob submitAudited(int workers, int steps) {
        return submit(workers, steps, job -> job.devices.settings = new AuditSettings(2, true, true));
    }

    /** Runs a short job to its end, while only this slot is in service. */
    SimJob completeAlone(int slot) {
        serveOnly(slot);
        SimJob job = submit(1, 2);
        awaitState(job, JobState.SUCCEEDED);
        assertThat(members(job)).containsExactly(slot);
        return job;
    }

    SimSlot slot(int number) {
        return world.slots.get(number);
    }

    /** Takes every other slot out of service. */
    void serveOnly(Integer... numbers) {
        world.slots.forEach(slot -> slot.setDrained(!List.of(numbers).contains(slot.id.slot())));
    }

    /** Simulates until the situation occurs, and fails if it does not. */
    void await(String situation, BooleanSupplier condition) {
        long deadlineNs = world.now() + PATIENCE_NS;
        world.runUntil(() -> condition.getAsBoolean() || world.now() > deadlineNs);
        assertThat(condition.getAsBoolean()).as(situation).isTrue();
    }

    /** Awaits further stable steps, whether or not they reach the disk. */
    void awaitSteps(SimJob job, int count) {
        long step = job.lastAcceptedStep + count;
        await("step " + step, () -> job.lastAcceptedStep >= step);
    }

    void awaitState(SimJob job, JobState state) {
        await("a job that is " + state, () -> view(job) != null && view(job).state() == state);
    }

    /** Awaits a generation of exactly these slots. */
    void awaitMembers(SimJob job, Integer... slots) {
        await(
                "a generation of the slots " + List.of(slots),
                () -> job.plan != null && members(job).equals(List.of(slots)));
    }

    List<Integer> members(SimJob job) {
        return job.plan.generation().members().stream()
                .map(member -> member.worker().slot())
                .sorted()
                .toList();
    }

    void passSeconds(int seconds) {
        long untilNs = world.now() + seconds * 1000L * MS;
        world.runUntil(() -> world.now() >= untilNs);
    }

    /** Simulates until every job has ended, and every verdict has reached its jobs. */
    void finish() {
        world.runToEnd();
    }

    JobView view(SimJob job) {
        return world.user.view(job);
    }
}
