package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.lab.drill.Campaign;
import org.steelworks.ops.lab.drill.DrillRun;
import org.steelworks.ops.lab.drill.FaultKind;
import org.steelworks.ops.lab.drill.FaultOutcome;
import org.steelworks.ops.lab.drill.FaultPlan;
import org.steelworks.ops.lab.drill.RecoveryStats;
import org.steelworks.ops.lab.drill.StepClock;

/**
 * Tests that a run stays bit-identical to a fault-free run under random faults. The faults hit all machines of a
 * simulated cluster, including the scheduler's.
 *
 * <p>Long mode, {@code -Dsteel.campaign.faults=N}, continues until N faults of all kinds have been injected. It uses
 * three machines that can host the scheduler and two worker machines. It adds bursts of machine failures and database
 * outages.
 *
 * <p>The short forms are {@code ClusterSimulationTest} and {@code TrainSystemTest}.
 */
@Timeout(7200)
@Faults({15, 68})
@Tag("needs-root")
@Tag("long")
class CampaignSystemTest {
    private static final int FAULT_COUNT = Integer.getInteger("steel.campaign.faults", 0);
    private static final boolean LONG_MODE = FAULT_COUNT > 0;
    private static final int MACHINES = LONG_MODE ? 5 : 2;
    private static final int WORKERS = LONG_MODE ? 4 : 2;
    private static final double MEAN_FAULT_INTERVAL_SECONDS = LONG_MODE ? 1.8 : 6;
    /** The worker count at the start of each phase in long mode. */
    private static final List<Integer> WORKERS_PER_PHASE = List.of(1, 4, 2, 3);
    // detects a lost machine sooner than in production, where a saturated CPU can look like a failure
    private static final String[] FAST_FAILURE_DETECTION = {
        "-Dsteel.cluster.heartbeat-pause=4s", "-Dsteel.cluster.stable-after=2s"
    };

    @TempDir
    private Path dir;

    private static final class Database implements Campaign.Database {
        private final PostgresServer server;

        private Database(PostgresServer server) {
            this.server = server;
        }

        private interface Change {
            void run() throws IOException, InterruptedException;
        }

        private static void change(Change change) throws IOException {
            try {
                change.run();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }

        @Override
        public void stop() throws IOException {
            change(server::stop);
        }

        @Override
        public void start() throws IOException {
            change(server::startAndWait);
        }
    }

    /** Kills all workers at once, so that every machine needs a copy of a checkpoint. */
    private static void killAllWorkersAndAwaitRecovery(LabRun cluster, Campaign campaign, StepClock steps)
            throws IOException {
        await("a checkpoint").atMost(LabRun.TIMEOUT).until(() -> {
            steps.poll(campaign.now());
            return steps.lastStep() > DrillRun.CHECKPOINT_EVERY + 1;
        });
        for (int machine = 1; machine <= MACHINES; machine++) {
            cluster.lab().workers(machine).forEach(ProcessHandle::destroyForcibly);
        }
        long stepAtFailure = steps.lastStep();
        await("the run goes on from it").atMost(LabRun.TIMEOUT).until(() -> {
            steps.poll(campaign.now());
            return steps.lastStep() > stepAtFailure + 1;
        });
    }

    private static void awaitWorkers(Campaign campaign, StepClock steps, int workers) {
        long startStep = steps.lastStep();
        await(workers + " workers train")
                .atMost(LabRun.TIMEOUT)
                .pollInSameThread()
                .until(() -> {
                    campaign.pollUntil(campaign.now());
                    return steps.steps().stream()
                            .anyMatch(step -> step.step() > startStep && step.workers() == workers);
                });
    }

    private static List<FaultOutcome> injectFaults(Campaign campaign, long seed, double seconds) throws Exception {
        return campaign.run(
                FaultPlan.of(seed, MEAN_FAULT_INTERVAL_SECONDS, seconds, MACHINES, WORKERS, LONG_MODE), 120);
    }

    private static List<FaultKind> injectedKinds(List<FaultOutcome> faults) {
        return faults.stream()
                .filter(result -> result.skipReason().isEmpty())
                .map(result -> result.fault().kind())
                .toList();
    }

    /**
     * Injects faults in phases. A fault is skipped if its machine is already down, so each phase's duration is based on
     * the number of faults still to be injected.
     */
    private static List<FaultOutcome> runInPhases(Campaign campaign, StepClock steps, Campaign.Scale scale, long seed)
            throws Exception {
        SplittableRandom seeds = new SplittableRandom(seed);
        List<FaultOutcome> faults = new ArrayList<>();
        for (int phase = 0;
                phase < WORKERS_PER_PHASE.size()
                        || injectedKinds(faults).size() < FAULT_COUNT
                        || !injectedKinds(faults).containsAll(List.of(FaultKind.values()));
                phase++) {
            if (phase < WORKERS_PER_PHASE.size()) {
                int workers = WORKERS_PER_PHASE.get(phase);
                await("the run is scaled").atMost(LabRun.TIMEOUT).until(() -> scale.to(workers));
                awaitWorkers(campaign, steps, workers);
            }
            int faultsInPhase = Math.max(0, FAULT_COUNT - injectedKinds(faults).size())
                    / Math.max(1, WORKERS_PER_PHASE.size() - phase);
            faults.addAll(
                    injectFaults(campaign, seeds.nextLong(), MEAN_FAULT_INTERVAL_SECONDS * (1.2 * faultsInPhase + 3)));
        }
        return faults;
    }

    @Test
    void shouldMatchAFaultFreeRunBitForBit() throws Exception {
        long seed = Long.getLong("steel.seed", 5);
        try (LabRun cluster = LONG_MODE
                ? LabRun.withSharedDatabase(dir.resolve("lab"), 1, FAST_FAILURE_DETECTION)
                : new LabRun(dir.resolve("lab"), FAST_FAILURE_DETECTION)) {
            Path recipe = cluster.startMachinesAndWriteRecipe(MACHINES);
            List<TrainedRun> runs = cluster.submitted(recipe);
            StepClock steps = new StepClock(runs.stream().map(TrainedRun::dir).toArray(Path[]::new));
            String job = runs.get(0).dir().getFileName().toString();
            Campaign.Scale scale =
                    workers -> cluster.steel("scale", job, "--workers", workers).exitCode() == 0;
            Campaign campaign = new Campaign(
                    cluster.lab(),
                    LONG_MODE ? new Database(cluster.database()) : null,
                    steps,
                    scale,
                    System.out::println);
            awaitWorkers(campaign, steps, WORKERS);

            killAllWorkersAndAwaitRecovery(cluster, campaign, steps);

            List<FaultOutcome> faults =
                    LONG_MODE ? runInPhases(campaign, steps, scale, seed) : injectFaults(campaign, seed, 20);
            System.out.printf(
                    "seed %d: %d faults, %d of them done, %d steps%n",
                    seed, faults.size(), injectedKinds(faults).size(), steps.lastStep());

            RecoveryStats.byKind(faults)
                    .forEach(result -> System.out.printf(
                            "  %-14s %3d  median %.2f s, 99 of 100 within %.2f s%n",
                            result.kind().key(),
                            result.recoveries().count(),
                            result.recoveries().median(),
                            result.recoveries().p99()));

            assertThat(faults).isNotEmpty().doesNotHaveDuplicates();
            cluster.stopAndCompare(runs, recipe, dir.resolve("calm"));
        }
    }
}
