package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.cli.WatchedRun;

/**
 * Tests recovery from each of the {@link LabFaults}, injected one by one into a run on a lab cluster with default
 * settings. The run must be bit-identical to a fault-free run. Prints the timings for docs/internals/fault-tests.md.
 *
 * <p>{@code -Dsteel.faults=12,35} selects faults by number, and {@code all} selects every fault. A range such as
 * {@code 1-20} or {@code 21-} selects scenarios by their first number, so two ranges never share a scenario.
 *
 * <p>The fast counterparts are {@link CampaignSystemTest} and {@link ControlNodesSystemTest}.
 */
@Tag("long")
@Tag("needs-root")
class FailureMatrixSystemTest {
    private static final List<String> SELECTED_FAULTS =
            List.of(System.getProperty("steel.faults", "25").split(","));

    @TempDir
    private Path dir;

    private LabRun labRun;
    /** False once a scenario has failed. Later scenarios are skipped, because they would only time out. */
    private boolean healthy = true;

    @AfterEach
    void tearDown() throws Exception {
        if (labRun != null) {
            labRun.close();
        }
        // JUnit keeps the folder only if the factory fails, and a failed dynamic test does not count.
        assertThat(healthy).as("no scenario failed; the logs are in %s", dir).isTrue();
    }

    @TestFactory
    Stream<DynamicTest> faults() throws Exception {
        List<Method> scenarios = Arrays.stream(LabFaults.class.getDeclaredMethods())
                .filter(scenario -> scenario.isAnnotationPresent(Faults.class))
                .filter(scenario -> SELECTED_FAULTS.stream().anyMatch(selection -> selects(selection, scenario)))
                .sorted(Comparator.comparing(FailureMatrixSystemTest::faultNumbers, Arrays::compare))
                .toList();
        assertThat(scenarios).as("fault scenarios matching %s", SELECTED_FAULTS).isNotEmpty();

        labRun = LabRun.withSharedDatabase(dir.resolve("lab"), 1);
        Path recipe = labRun.startMachinesAndWriteRecipe(LabFaults.MACHINES.size());
        List<TrainedRun> runReplicas = labRun.submitted(recipe);
        WatchedRun run = new WatchedRun(runReplicas);
        LabFaults faults = new LabFaults(labRun, runReplicas, run);
        run.awaitSteadyTraining(LabFaults.MACHINES.size());
        return Stream.concat(
                scenarios.stream()
                        .takeWhile(scenario -> healthy)
                        .map(scenario -> DynamicTest.dynamicTest(name(scenario), () -> inject(scenario, faults, run))),
                Stream.of(DynamicTest.dynamicTest(
                        "the bits of a calm run",
                        () -> labRun.stopAndCompare(runReplicas, recipe, dir.resolve("calm")))));
    }

    private static boolean selects(String selection, Method scenario) {
        if (selection.equals("all")) {
            return true;
        }
        int[] numbers = faultNumbers(scenario);
        String[] range = selection.split("-", -1);
        int first = Integer.parseInt(range[0]);
        return range.length == 1
                ? Arrays.stream(numbers).anyMatch(number -> number == first)
                : numbers[0] >= first && (range[1].isEmpty() || numbers[0] <= Integer.parseInt(range[1]));
    }

    private static int[] faultNumbers(Method scenario) {
        return scenario.getAnnotation(Faults.class).value();
    }

    private static String name(Method scenario) {
        return "fault " + Arrays.toString(faultNumbers(scenario)) + " " + scenario.getName();
    }

    private void inject(Method scenario, LabFaults faults, WatchedRun run) throws Throwable {
        LocalTime startTime = LocalTime.now(ZoneOffset.UTC).withNano(0);
        double from = run.now();
        run.markFault();
        try {
            healthy = false;
            scenario.invoke(faults);
            run.awaitSteadyTraining(LabFaults.MACHINES.size());
            healthy = true;
        } catch (InvocationTargetException e) {
            throw e.getCause();
        } finally {
            System.out.println(startTime + " " + name(scenario) + ": " + run.report(from));
        }
    }
}
