package org.steelworks.ops.cli.cuda;

import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.gpu.tensor.GpuSetup;

/**
 * Runs the GPU tests on a real card, without Maven. Those are the tests with the tag {@code cuda} and without the tag
 * {@code stand-in}. Each method has a JVM of its own, because a fault of the GPU spoils its process.
 */
public final class CardTests {
    private static final String PROPERTY = "steel.test.card";

    /** Only a hung test takes this long. */
    private static final Duration TIMEOUT = Duration.ofMinutes(20);

    private static final int FAILURE_LINES = 40;

    private record Test(String id, String name) {}

    private CardTests() {}

    public static boolean isOnCard() {
        return Boolean.getBoolean(PROPERTY);
    }

    /** @param arguments a folder for the logs, and a regular expression that selects tests by {@code Class#method} */
    public static void main(String[] arguments) throws Exception {
        System.exit((isOnCard() ? runHere(arguments[0]) : runAll(Path.of(arguments[0]), arguments[1])) ? 0 : 1);
    }

    private static boolean runAll(Path logs, String selection) throws Exception {
        GpuSetup gpu = GpuSetup.detect();
        if (!gpu.ready()) {
            System.out.println("steel test: " + gpu.problem());
            return false;
        }
        Pattern selected = Pattern.compile(selection);
        List<Test> tests = discover().stream()
                .filter(test -> selected.matcher(test.name).find())
                .toList();
        System.out.println("steel test: " + tests.size() + " test methods on " + gpu.name() + " (logs: " + logs + ")");
        Files.createDirectories(logs);
        long startNs = System.nanoTime();
        int failed = 0;
        // The other cores are for the workers of the tests of whole runs.
        try (ExecutorService pool =
                Executors.newFixedThreadPool(Math.clamp(Runtime.getRuntime().availableProcessors() * 3 / 4, 1, 12))) {
            for (Future<Boolean> passed : tests.stream()
                    .map(test -> pool.submit(() -> runInChild(test, logs)))
                    .toList()) {
                failed += passed.get() ? 0 : 1;
            }
        }
        boolean passed = failed == 0 && !tests.isEmpty();
        System.out.printf(
                "steel test: %s after %d s: %d methods run, %d failed%n",
                passed ? "passed" : "FAILED", secondsSince(startNs), tests.size(), failed);
        return passed;
    }

    /** The tests of whole runs take longest, so they come first. */
    private static List<Test> discover() {
        List<Test> tests = new ArrayList<>();
        for (String root : List.of("org.steelworks.ops", "org.steelworks.gpu")) {
            TestPlan plan = launcher().discover(request(DiscoverySelectors.selectPackage(root)));
            plan.getRoots().stream()
                    .flatMap(engine -> plan.getDescendants(engine).stream())
                    .forEach(test -> {
                        if (test.getSource().orElse(null) instanceof MethodSource method) {
                            tests.add(new Test(
                                    test.getUniqueId(),
                                    method.getJavaClass().getSimpleName() + "#" + method.getMethodName()));
                        }
                    });
        }
        return tests;
    }

    private static boolean runInChild(Test test, Path logs) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of("-D" + PROPERTY + "=true", "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(CardTests.class.getName(), test.id));
        Path log = logs.resolve(test.name.replace('#', '.') + ".log");
        long startNs = System.nanoTime();
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        try (ChildProcess child = ChildProcess.start(builder).withDeadline(TIMEOUT)) {
            boolean passed = child.waitFor() == 0;
            StringBuilder report = new StringBuilder(
                    "%-6s %4d s  %s%n".formatted(passed ? "ok" : "FAILED", secondsSince(startNs), test.name));
            new String(Files.readAllBytes(log), StandardCharsets.UTF_8)
                    .lines()
                    .dropWhile(line -> !line.startsWith("Failures ("))
                    .limit(FAILURE_LINES)
                    .forEach(line -> report.append("    ")
                            .append(ChildProcess.truncate(line))
                            .append('\n'));
            System.out.print(report);
            return passed;
        }
    }

    private static boolean runHere(String id) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        launcher().execute(request(DiscoverySelectors.selectUniqueId(id)), listener);
        TestExecutionSummary summary = listener.getSummary();
        summary.printFailuresTo(new PrintWriter(System.out, true, StandardCharsets.UTF_8), 20);
        return summary.getTotalFailureCount() == 0 && summary.getTestsSucceededCount() > 0;
    }

    /** The listener that archives classes needs a JDK and a checkout. */
    private static Launcher launcher() {
        return LauncherFactory.create(LauncherConfig.builder()
                .enableTestExecutionListenerAutoRegistration(false)
                .build());
    }

    private static LauncherDiscoveryRequest request(DiscoverySelector selector) {
        return LauncherDiscoveryRequestBuilder.request()
                .selectors(selector)
                .filters(
                        ClassNameFilter.includeClassNamePatterns(".*\\.Cuda\\w+SystemTest"),
                        TagFilter.includeTags("cuda & !stand-in"))
                .build();
    }

    private static long secondsSince(long startNs) {
        return Duration.ofNanos(System.nanoTime() - startNs).toSeconds();
    }
}
