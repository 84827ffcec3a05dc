package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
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
class MachineBurstsSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int WORKER_MACHINES = 3;
    private static final List<Integer> GAPS = Arrays.stream(
                    System.getProperty("steel.bursts.gaps", "2,4,8,12").split(","))
            .map(Integer::valueOf)
            .toList();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    private final List<Integer> controls = new ArrayList<>();
    private final List<Integer> machines = new ArrayList<>();
    private LabCluster lab;
    private Path recipe;
    private List<TrainedRun> copies;
    private WatchedRun run;

    @Test
    void oneControlNodeOutlivesItsWorkerMachinesAndTheyOutliveIt() throws Exception {
        try (LabRun commands = new LabRun(dir.resolve("lab"))) {
            start(commands, 1);
            bursts();
            controlNodeRestarts();
            commands.stopAndCompare(copies, recipe, dir.resolve("calm"));
        }
    }

    @Test
    void threeControlNodesOutliveTheirWorkerMachines() throws Exception {
        try (LabRun commands = LabRun.withSharedDatabase(dir.resolve("lab"), 1)) {
            start(commands, 3);
            bursts();
            commands.stopAndCompare(copies, recipe, dir.resolve("calm"));
        }
    }

    private void start(LabRun commands, int controlNodes) throws IOException {
        lab = commands.lab();
        for (int i = 0; i < controlNodes; i++) {
            controls.add(lab.add(0));
        }
        for (int i = 0; i < WORKER_MACHINES; i++) {
            machines.add(lab.add());
        }
        recipe = commands.drillRun();
        copies = commands.submitted(recipe);
        run = new WatchedRun(copies);
        run.awaitSteadyTraining(WORKER_MACHINES);
    }

    private void bursts() throws IOException {
        for (int gap : GAPS) {
            // Every bucket has two replicas, so one survives unless more than one machine is killed.
            for (int killed : gap == GAPS.get(0) ? List.of(0, 1, WORKER_MACHINES) : List.of(1, WORKER_MACHINES)) {
                burst(gap, killed);
                Collections.rotate(machines, 1);
            }
        }
    }

    /**
     * Kills the first {@code killed} machines and disconnects the rest. Once the cluster has removed them all, restores
     * them, starting with the one that has the oldest state.
     */
    private void burst(int gap, int killed) throws IOException {
        List<Integer> cut = machines.subList(killed, WORKER_MACHINES);
        List<ProcessHandle> holders = workers(cut);
        List<Long> removals = new ArrayList<>();
        double from = run.now();
        run.mark();
        for (int i = 0; i < WORKER_MACHINES; i++) {
            run.awaitSecondsAfterMark(i * gap);
            removals.add(removals(machines.get(i)));
            if (i < killed) {
                lab.kill(machines.get(i));
            } else {
                lab.disconnect(machines.get(i));
            }
        }
        for (int i = 0; i < WORKER_MACHINES; i++) {
            int machine = machines.get(i);
            long before = removals.get(i);
            run.until("machine " + machine + " is removed with a reason", () -> removals(machine) > before);
        }
        assertNoControlNodeRestarted();
        if (killed <= 1) {
            assertContinuedFrom(0);
        }
        long lastStep = run.step();
        run.mark();
        for (int i = 0; i < WORKER_MACHINES; i++) {
            run.awaitSecondsAfterMark(i * gap);
            if (i < killed) {
                lab.start(machines.get(i));
            } else {
                lab.heal(machines.get(i));
            }
        }
        run.awaitRecovery();
        run.awaitSteadyTraining(WORKER_MACHINES);
        System.out.printf("%d s apart, %d killed, %d cut off: %s%n", gap, killed, cut.size(), run.report(from));
        assertNoControlNodeRestarted();
        assertThat(workers(cut))
                .as("processes of the machines that were cut off")
                .isEqualTo(holders);
        if (killed <= 1) {
            assertContinuedFrom(lastStep);
        }
    }

    private void controlNodeRestarts() throws IOException {
        List<ProcessHandle> holders = workers(machines);
        double from = run.now();
        lab.killControl(1);
        run.until("its node has ended", () -> lab.hasEnded(1));
        long lastStep = run.step();
        run.mark();
        lab.start(1);
        run.awaitSteadyTraining(WORKER_MACHINES);
        System.out.println("control node killed: " + run.report(from));
        assertThat(workers(machines)).as("worker processes").isEqualTo(holders);
        assertContinuedFrom(lastStep);
    }

    private List<ProcessHandle> workers(List<Integer> machineIds) throws IOException {
        List<ProcessHandle> workers = new ArrayList<>();
        for (int machine : machineIds) {
            workers.addAll(lab.workers(machine));
        }
        return workers;
    }

    private long removals(int machine) throws IOException {
        Pattern line = Pattern.compile("machine-" + machine + " at \\S+ is removed from the cluster: its link to");
        long count = 0;
        for (int control : controls) {
            count += line.matcher(Files.readString(lab.log(control))).results().count();
        }
        return count;
    }

    private void assertNoControlNodeRestarted() throws IOException {
        for (int control : controls) {
            assertThat(lab.hasEnded(control)).isFalse();
            assertThat(lab.log(control)).content().doesNotContain("is out of the cluster", "is in no cluster");
        }
    }

    private void assertContinuedFrom(long step) throws IOException {
        assertThat(run.events()).doesNotContain("has no holder", "no member has state", "are computed again");
        for (String line :
                run.events().lines().filter(line -> line.endsWith("}")).toList()) {
            JsonNode event = JSON.readTree(line);
            if (event.path("type").asText().equals("generation")) {
                assertThat(event.path("step").asLong()).as(line).isGreaterThanOrEqualTo(step);
            }
        }
    }
}
