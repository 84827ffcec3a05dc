package org.steelworks.ops.cli.fault;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.FaultyDevices;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.NativeTestLibrary;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.cli.WatchedRun;
import org.steelworks.ops.lab.LabCluster;

/**
 * Trains one run on 16 real nodes with timed leaves. Two machines lose power and two lose their network, and four new
 * ones replace them. The short form is {@code FleetSimulationTest}.
 */
@Tag("long")
@Tag("needs-root")
@Tag("needs-compiler")
@Timeout(2400)
class SixteenMachinesSystemTest {
    private static final int MACHINES = 16;
    private static final List<Integer> KILLED = List.of(3, 9);
    private static final List<Integer> DISCONNECTED = List.of(6, 16);
    private static final int LOST = KILLED.size() + DISCONNECTED.size();
    /** Gives a leaf about three seconds, during which its worker waits as it would for a GPU. */
    private static final int MILLIS_PER_PRODUCT = 70;

    /**
     * All nodes share this host's cores, and their heartbeats and timers alone would fill two. Their clocks run this many
     * times slower, which keeps the proportions of the default intervals and timeouts.
     */
    private static final int CLOCK_SLOWDOWN = 4;
    /** Aeron measures this timeout by the time of day, which is not slowed. Its default is 10 s. */
    private static final String DRIVER_TIMEOUT = "-Dsteel.aeron.driver-timeout=" + 10 * CLOCK_SLOWDOWN + "s";

    @Test
    void shouldKeepItsBitsWhenFourOfSixteenMachinesAreReplaced(@TempDir Path dir) throws Exception {
        FaultyDevices devices = FaultyDevices.build(dir.resolve("devices"));
        for (int machine = 1; machine <= MACHINES + LOST; machine++) {
            devices.set("machine-" + machine + "/w0", 0, MILLIS_PER_PRODUCT);
        }
        Map<String, String> environment = new HashMap<>(devices.environment());
        environment.merge("LD_PRELOAD", " " + NativeTestLibrary.build("slow-clock", dir), String::concat);
        environment.put("CLOCK_SLOWDOWN", Integer.toString(CLOCK_SLOWDOWN));
        try (LabRun commands = new LabRun(dir.resolve("lab"), environment, DRIVER_TIMEOUT)) {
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
            for (int machine : KILLED) {
                lab.kill(machine);
            }
            for (int machine : DISCONNECTED) {
                lab.disconnect(machine);
            }
            run.awaitRecovery();
            System.out.println(run.report(start));
            awaitRemoval(lab, DISCONNECTED);
            for (int machine : DISCONNECTED) {
                lab.kill(machine);
            }
            addMachines(commands, LOST);
            run.awaitSteadyTraining(MACHINES);

            commands.stopAndCompare(copies, recipe, dir.resolve("one-worker"));
        }
    }

    /** Waits until both sides of the partition have decided it. */
    private static void awaitRemoval(LabCluster lab, List<Integer> machines) {
        for (int machine : machines) {
            String node = "Node machine-" + machine + "\\b[^\\n]*";
            await("machine " + machine + " is removed, and knows it")
                    .atMost(LabRun.TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> logHas(lab.log(1), node + "is removed from the cluster")
                            && logHas(lab.log(machine), node + "leaves the cluster"));
        }
    }

    private static boolean logHas(Path log, String pattern) throws IOException {
        return Pattern.compile(pattern).matcher(Files.readString(log)).find();
    }

    /** Starts the machines one after another, because they all share this host's cores. */
    private static void addMachines(LabRun commands, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            String worker = "machine-" + commands.lab().add() + "/w0";
            // Beside 15 machines that train on two cores, a start takes minutes. The class's timeout applies.
            await(worker + " is up")
                    .forever()
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> commands.steel("status")
                            .out()
                            .lines()
                            .anyMatch(line -> line.contains(worker) && !line.contains("starting")));
        }
    }
}
