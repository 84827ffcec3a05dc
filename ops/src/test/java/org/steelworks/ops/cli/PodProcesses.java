package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;

/** Runs nodes as pods do: with JSON logs on standard error, and with names that the test publishes when it likes. */
public final class PodProcesses {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path dir;
    private final Map<String, Process> nodes = new LinkedHashMap<>();

    public PodProcesses(Path dir) throws IOException {
        this.dir = dir;
        publish("localhost", "127.0.0.1");
    }

    public void publish(String name, String address) throws IOException {
        Files.writeString(
                dir.resolve("hosts"),
                address + " " + name + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    /** Runs {@code steel cert}, and returns the file that it wrote. */
    public String cert(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of("cert"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--dir", dir.resolve("certs")));
        CliRun run = CliRun.of(all.toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out().strip();
    }

    public void start(String name, int httpPort, Object... arguments) throws IOException {
        List<Object> all = new ArrayList<>(List.of("node", "--dir", dir.resolve(name)));
        all.addAll(List.of(arguments));
        List<String> flags = new ArrayList<>(LabRun.SMALL_JVM_FLAGS);
        flags.addAll(List.of(
                "-Dsteel.http.port=" + httpPort, "-Dsteel.log.format=json", "-Dsun.net.inetaddr.negative.ttl=0"));
        ProcessBuilder node = SteelProcess.builder(flags, all);
        // The workers inherit the variable, and so resolve the same names.
        node.environment()
                .merge(
                        "JDK_JAVA_OPTIONS",
                        "-Djdk.net.hosts.file=" + dir.resolve("hosts"),
                        (old, added) -> old + " " + added);
        node.environment().put("XDG_CONFIG_HOME", dir.resolve("config").toString());
        nodes.put(
                name,
                node.redirectOutput(Redirect.DISCARD)
                        .redirectError(
                                Redirect.appendTo(dir.resolve(name + ".log").toFile()))
                        .start());
    }

    public Process process(String name) {
        return nodes.get(name);
    }

    /** The complete lines of a node's standard error. Fails if one is not JSON. */
    public List<JsonNode> log(String name) throws IOException {
        String text = new String(Files.readAllBytes(dir.resolve(name + ".log")), StandardCharsets.UTF_8);
        List<JsonNode> lines = new ArrayList<>();
        for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
            // Java itself prints this line before it starts the program.
            if (!line.contains("Picked up J")) {
                assertThat(line).as("a line of " + name).startsWith("{");
                lines.add(JSON.readTree(line));
            }
        }
        return lines;
    }

    public boolean said(String name, String text) throws IOException {
        return log(name).stream().anyMatch(line -> line.path("message").asText().contains(text));
    }

    public void awaitMessage(String name, String text) throws IOException {
        awaitOrDumpLogs(name + " says: " + text, () -> said(name, text));
    }

    public void awaitOrDumpLogs(String description, Callable<Boolean> condition) throws IOException {
        try {
            await(description)
                    .atMost(LabRun.TIMEOUT.plusMinutes(1))
                    .pollInterval(Duration.ofMillis(500))
                    .failFast(() -> anyHasFailed() && !condition.call())
                    .until(condition);
        } catch (ConditionTimeoutException | TerminalFailureException e) {
            StringBuilder logs = new StringBuilder(description);
            for (String name : nodes.keySet()) {
                logs.append("\n=== ").append(name);
                log(name)
                        .forEach(line -> logs.append("\n" + line.path("timestamp") + " "
                                + line.path("message").asText()));
            }
            throw new AssertionError(logs.toString(), e);
        }
    }

    private boolean anyHasFailed() {
        return nodes.values().stream().anyMatch(node -> !node.isAlive() && node.exitValue() == 1);
    }

    public void killAll() throws InterruptedException {
        for (Process node : nodes.values()) {
            SteelProcess.kill(node);
        }
    }
}
