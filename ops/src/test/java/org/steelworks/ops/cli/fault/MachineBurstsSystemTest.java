package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.cli.WatchedRun;
import org.steelworks.ops.lab.LabCluster;

/**
 * Tests recovery when all three worker machines of a simulated cluster fail a few seconds apart, with the default
 * timeouts. The control nodes have no workers, so the failed machines hold all training state.
 * {@code -Dsteel.bursts.gaps=4,8} sets the seconds between failures.
 *
 * <p>The faster tests are {@code DowningTest}, {@code CoordinatorMachineTest} and {@code WorkerActorTest}.
 */
@Tag("long")
@Timeout(3600)
@Faults({14, 25, 35})
@Tag("needs-root")
class MachineBurstsSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int WORKER_MACHINES = 3;
    private static final List<Integer> FAILURE_INTERVALS_SECONDS = Arrays.stream(
                    System.getProperty("steel.bursts.gaps", "2,4,8,12").split(","))
            .map(Integer::valueOf)
            .toList();

    @TempDir
    Path dir;

    private final List<Integer> controlMachines = new ArrayList<>();
    private final List<Integer> workerMachines = new ArrayList<>();

    /** The length of each control node's log before the first fault. A slow start may repeat an attempt to join. */
    private final Map<Integer, Integer> startupLogLengths = new HashMap<>();

    private LabCluster lab;
    private Path recipe;
    private List<TrainedRun> runCopies;
    private WatchedRun run;

    @Test
    void shouldSurviveWorkerFailureBurstsAndARestartOfTheOnlyControlNode() throws Exception {
        try (LabRun commands = new LabRun(dir.resolve("lab"))) {
            start(commands, 1);
            runFailureBursts(0);
            restartControlNodeAndVerify();
            commands.stopAndCompare(runCopies, recipe, dir.resolve("calm"));
        }
    }

    @Test
    void shouldSurviveWorkerFailureBurstsWithThreeControlNodes() throws Exception {
        try (LabRun commands = LabRun.withSharedDatabase(dir.resolve("lab"), 1)) {
            start(commands, 3);
            runFailureBursts(1);
            commands.stopAndCompare(runCopies, recipe, dir.resolve("calm"));
        }
    }

    private void start(LabRun commands, int controlNodes) throws IOException {
        lab = commands.lab();
        for (int i = 0; i < controlNodes; i++) {
            controlMachines.add(lab.add(0));
        }
        for (int i = 0; i < WORKER_MACHINES; i++) {
            workerMachines.add(lab.add());
        }
        recipe = commands.writeDrillRecipe();
        runCopies = commands.submitted(recipe);
        run = new WatchedRun(runCopies);
        run.awaitSteadyTraining(WORKER_MACHINES);
        for (int control : controlMachines) {
            startupLogLengths.put(control, Files.readString(lab.log(control)).length());
        }
    }

    /** The two tests take the intervals in turn, and the seed decides which one starts. */
    private void runFailureBursts(int turn) throws IOException {
        int count = FAILURE_INTERVALS_SECONDS.size();
        for (int i = Math.floorMod(Long.getLong("steel.seed", 0) + turn, Math.min(2, count)); i < count; i += 2) {
            // Every bucket has two replicas, so one survives unless more than one machine is killed.
            for (int killCount : List.of(0, 1, WORKER_MACHINES)) {
                runFailureBurst(FAILURE_INTERVALS_SECONDS.get(i), killCount);
                Collections.rotate(workerMachines, 1);
            }
        }
    }

    /**
     * Kills the first {@code killCount} machines and disconnects the rest. Once the cluster has removed them all, restores
     * them, starting with the one that has the oldest state.
     */
    private void runFailureBurst(int intervalSeconds, int killCount) throws IOException {
        List<Integer> disconnected = workerMachines.subList(killCount, WORKER_MACHINES);
        List<ProcessHandle> originalProcesses = workerProcesses(disconnected);
        List<Long> removals = new ArrayList<>();
        double startTime = run.now();
        run.markFault();
        for (int i = 0; i < WORKER_MACHINES; i++) {
            run.awaitSecondsAfterMark(i * intervalSeconds);
            removals.add(removals(workerMachines.get(i)));
            if (i < killCount) {
                lab.kill(workerMachines.get(i));
            } else {
                lab.disconnect(workerMachines.get(i));
            }
        }
        for (int i = 0; i < WORKER_MACHINES; i++) {
            int machine = workerMachines.get(i);
            long before = removals.get(i);
            run.pollUntil("machine " + machine + " is removed with a reason", () -> removals(machine) > before);
        }
        assertNoControlNodeRestarted();
        if (killCount <= 1) {
            assertContinuedFrom(0);
        }
        long lastStep = run.step();
        run.markFault();
        for (int i = 0; i < WORKER_MACHINES; i++) {
            run.awaitSecondsAfterMark(i * intervalSeconds);
            if (i < killCount) {
                lab.start(workerMachines.get(i));
            } else {
                lab.heal(workerMachines.get(i));
            }
        }
        run.awaitRecovery();
        run.awaitSteadyTraining(WORKER_MACHINES);
        System.out.printf(
                "%d s apart, %d killed, %d cut off: %s%n",
                intervalSeconds, killCount, disconnected.size(), run.report(startTime));
        assertNoControlNodeRestarted();
        assertThat(workerProcesses(disconnected))
                .as("processes of the machines that were cut off")
                .isEqualTo(originalProcesses);
        if (killCount <= 1) {
            assertContinuedFrom(lastStep);
        }
    }

    private void restartControlNodeAndVerify() throws IOException {
        List<ProcessHandle> originalProcesses = workerProcesses(workerMachines);
        double startTime = run.now();
        lab.killControl(1);
        run.pollUntil("its node has ended", () -> lab.hasEnded(1));
        long lastStep = run.step();
        run.markFault();
        lab.start(1);
        run.awaitSteadyTraining(WORKER_MACHINES);
        System.out.println("control node killed: " + run.report(startTime));
        assertThat(workerProcesses(workerMachines)).as("worker processes").isEqualTo(originalProcesses);
        assertContinuedFrom(lastStep);
    }

    private List<ProcessHandle> workerProcesses(List<Integer> machineIds) throws IOException {
        List<ProcessHandle> workerProcesses = new ArrayList<>();
        for (int machine : machineIds) {
            workerProcesses.addAll(lab.workers(machine));
        }
        return workerProcesses;
    }

    private long removals(int machine) throws IOException {
        Pattern line = Pattern.compile("machine-" + machine + " at \\S+ is removed from the cluster: its link to");
        long count = 0;
        for (int control : controlMachines) {
            count += line.matcher(Files.readString(lab.log(control))).results().count();
        }
        return count;
    }

    private void assertNoControlNodeRestarted() throws IOException {
        for (int control : controlMachines) {
            assertThat(lab.hasEnded(control)).isFalse();
            assertThat(Files.readString(lab.log(control)).substring(startupLogLengths.get(control)))
                    .doesNotContain("is out of the cluster", "is in no cluster");
        }
    }

    private void assertContinuedFrom(long step) throws IOException {
        // A run does not wait for the holder of a step that also has a checkpoint, because that loses nothing.
        assertThat(run.events().replaceAll("step ([0-9]+) has no holder any more; step \\1 is the newest", ""))
                .doesNotContain("has no holder", "no member has state", "are computed again");
        for (String line :
                run.events().lines().filter(line -> line.endsWith("}")).toList()) {
            JsonNode event = JSON.readTree(line);
            if (event.path("type").asText().equals("generation")) {
                assertThat(event.path("step").asLong()).as(line).isGreaterThanOrEqualTo(step);
            }
        }
    }
}
