package org.steelworks.ops.cli;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.lab.LabCluster;

/**
 * Trains one run on 16 real nodes with timed leaves, loses four of them for good, and adds four new ones. The short form
 * is {@code FleetSimulationTest}.
 */
@Tag("long")
@Tag("needs-root")
@Tag("needs-compiler")
@Timeout(2400)
class SixteenMachinesSystemTest {
    private static final int MACHINES = 16;
    private static final List<Integer> LOST = List.of(3, 4, 9, 16);
    /** Gives a leaf about a second, during which its worker waits as it would for a GPU. */
    private static final int MILLIS_PER_PRODUCT = 80;

    @Test
    void shouldKeepItsBitsWhenFourOfSixteenMachinesAreReplaced(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path dir)
            throws Exception {
        FaultyDevices devices = FaultyDevices.build(dir.resolve("devices"));
        for (int machine = 1; machine <= MACHINES + LOST.size(); machine++) {
            devices.set("machine-" + machine + "/w0", 0, MILLIS_PER_PRODUCT);
        }
        try (LabRun commands = new LabRun(dir.resolve("lab"), devices.environment())) {
            LabCluster lab = commands.lab();
            lab.add();
            commands.forwardPorts();
            addMachines(commands, MACHINES - 1);
            Path recipe = commands.writeDrillRecipe();
            Files.writeString(
                    recipe,
                    Files.readString(recipe)
                            .replace("micro_batch: 4", "micro_batch: 1")
                            .replace("{min: 1, max: 4}", "{min: " + MACHINES + ", max: " + MACHINES + "}"));
            List<TrainedRun> copies = commands.submitted(recipe);
            WatchedRun run = new WatchedRun(copies);
            run.awaitSteadyTraining(MACHINES);

            double start = run.now();
            run.markFault();
            for (int machine : LOST) {
                lab.kill(machine);
            }
            run.awaitRecovery();
            run.awaitSteadyTraining(MACHINES - LOST.size());
            addMachines(commands, LOST.size());
            run.awaitSteadyTraining(MACHINES);
            System.out.println(run.report(start));

            commands.stopAndCompare(copies, recipe, dir.resolve("one-worker"));
        }
    }

    /** Starts the machines one after another, because they all share this host's cores. */
    private static void addMachines(LabRun commands, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            String worker = "machine-" + commands.lab().add() + "/w0";
            await(worker + " is up")
                    .atMost(LabRun.TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> commands.steel("status")
                            .out()
                            .lines()
                            .anyMatch(line -> line.contains(worker) && !line.contains("starting")));
        }
    }
}
