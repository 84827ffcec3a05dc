package org.steelworks.ops.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.steelworks.core.s3.S3Cache;

/** A test cluster of {@code steel node} processes on loopback. It signals only the processes that it started. */
public final class NodeProcesses implements AutoCloseable {
    public static final String CONTROL = "control";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path folder;
    private final int joinPort;
    private final int httpPort;
    private final Map<String, Process> processes = new LinkedHashMap<>();

    private final Map<String, String> environment;

    public NodeProcesses(Path folder) throws IOException {
        this(folder, Map.of());
    }

    public NodeProcesses(Path folder, Map<String, String> environment) throws IOException {
        this.environment = environment;
        this.folder = Files.createDirectories(folder);
        this.joinPort = FreePort.find();
        int candidatePort = FreePort.find();
        while (candidatePort == joinPort) {
            candidatePort = FreePort.find();
        }
        this.httpPort = candidatePort;
    }

    /** Starts or restarts a node. The other nodes join {@link #CONTROL}. */
    public void start(String name) throws IOException {
        start(name, name.equals(CONTROL) ? "control" : "data");
    }

    /**
     * Starts a node with the given roles and settings.
     *
     * @param settings configuration lines below the {@code steel} key
     */
    public void start(String name, String roles, String... settings) throws IOException {
        start(name, roles, Map.of(), settings);
    }

    /** Starts a node with additional environment variables. */
    public void start(String name, String roles, Map<String, String> variables, String... settings) throws IOException {
        boolean control = name.equals(CONTROL);
        Path file = folder.resolve(name + ".conf");
        Files.writeString(
                file,
                String.join(
                        "\n",
                        "steel {",
                        "  node { name = %s, dir = %s, host = 127.0.0.1, port = %d, roles = [%s] }"
                                .formatted(name, name, control ? joinPort : 0, roles),
                        // detects a dead node sooner than in production, where a saturated CPU can look like a failure
                        "  cluster { heartbeat-pause = 4s, stable-after = 2s, seed-nodes = [%s] }"
                                .formatted(control ? "" : "\"127.0.0.1:" + joinPort + "\""),
                        "  http.port = " + httpPort,
                        "  data.threads = 1",
                        String.join("\n", settings),
                        "}"));
        ProcessBuilder node = SteelProcess.builder(
                List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx384m"), List.of("node", "--config", file));
        node.environment().putAll(environment);
        node.environment().putAll(variables);
        node.environment().put(S3Cache.ENV_VARIABLE, s3Cache(name).root().toString());
        node.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()));
        Process old = processes.put(name, node.start());
        if (old != null && old.isAlive()) {
            throw new IllegalStateException(name + " ran already");
        }
    }

    public S3Cache s3Cache(String name) {
        return new S3Cache(folder.resolve(name + "-s3"));
    }

    public Process process(String name) {
        return processes.get(name);
    }

    public Path log(String name) {
        return folder.resolve(name + ".log");
    }

    /** Kills a node with SIGKILL. */
    public void kill(String name) throws InterruptedException {
        processes.get(name).destroyForcibly().waitFor();
    }

    public void pause(String name) throws IOException, InterruptedException {
        signal("STOP", name);
    }

    public void resume(String name) throws IOException, InterruptedException {
        signal("CONT", name);
    }

    private void signal(String signal, String name) throws IOException, InterruptedException {
        Process process = processes.get(name);
        int exitCode = new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
                .start()
                .waitFor();
        if (exitCode != 0) {
            throw new IllegalStateException("kill -" + signal + " " + name + " ended with " + exitCode);
        }
    }

    /** Runs a command against the cluster. */
    public CliRun steel(Object... arguments) {
        List<Object> command = new ArrayList<>(List.of(arguments));
        command.addAll(List.of("--cluster", url()));
        command.addAll(List.of("--token-file", folder.resolve(CONTROL).resolve("token")));
        return CliRun.of(command.toArray());
    }

    /** Returns the shell commands that make later {@code steel} commands use this cluster. */
    public String shellExports() {
        return "export STEEL_CLUSTER=http://127.0.0.1:%d STEEL_TOKEN=$(cat '%s')\n"
                .formatted(httpPort, folder.resolve(CONTROL).resolve("token"));
    }

    public String url() {
        return "http://127.0.0.1:" + httpPort;
    }

    public String adminToken() throws IOException {
        return Files.readString(folder.resolve(CONTROL).resolve("token")).strip();
    }

    /** Sends a GET request to the control node as its administrator. */
    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url() + path))
                .header("Authorization", "Bearer " + adminToken())
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }

    /** Returns a command's JSON output, or an empty object if it fails or the control node is not up yet. */
    public JsonNode json(Object... arguments) {
        if (!Files.exists(folder.resolve(CONTROL).resolve("token"))) {
            return JSON.createObjectNode();
        }
        CliRun run = steel(arguments);
        try {
            return run.exitCode() == 0 ? JSON.readTree(run.out()) : JSON.createObjectNode();
        } catch (IOException e) {
            throw new UncheckedIOException(run.out(), e);
        }
    }

    /** Runs a command, asserts that it succeeds, and returns its output. */
    public String ok(Object... arguments) {
        CliRun run = steel(arguments);
        if (run.exitCode() != 0) {
            throw new AssertionError(run.err());
        }
        return run.out().strip();
    }

    /** Repeats a command until it succeeds, which it may not while a node joins. */
    public void awaitOk(Object... arguments) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> steel(arguments), run -> run.exitCode() == 0);
    }

    /**
     * Waits until the job is in {@code state} with a reason that matches the regex. Fails if the job ends in another
     * state.
     */
    public void awaitJob(String id, String state, String reasonRegex) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(200))
                .until(() -> json("job", id, "--json"), job -> {
                    String currentState = job.path("state").asText();
                    if (!currentState.equals(state)
                            && List.of("failed", "succeeded").contains(currentState)) {
                        throw new IllegalStateException(job.toString());
                    }
                    return currentState.equals(state)
                            && job.path("reason").asText().matches(reasonRegex);
                });
    }

    /** Waits until the workers, in the order of their names, have these states. */
    public void awaitWorkers(String... states) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(500))
                .until(
                        () -> json("status", "--json").path("workers").findValuesAsText("state"),
                        List.of(states)::equals);
    }

    public void awaitAlert(String kind) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(500))
                .until(
                        () -> json("status", "--json").path("attention").findValuesAsText("kind"),
                        kinds -> kinds.contains(kind));
    }

    /** Returns the number of members with status "up". */
    public long countUpMembers() {
        long count = 0;
        for (JsonNode member : json("status", "--json").path("members")) {
            count += member.path("status").asText().equals("up") ? 1 : 0;
        }
        return count;
    }

    /** Fails with the nodes' logs if any node has exited. */
    public void requireAlive() throws IOException {
        for (Map.Entry<String, Process> entry : processes.entrySet()) {
            if (!entry.getValue().isAlive()) {
                throw new AssertionError(
                        entry.getKey() + " ended with " + entry.getValue().exitValue() + ":\n" + logs());
            }
        }
    }

    /** Returns the logs of all nodes, for failure messages. */
    public String logs() throws IOException {
        StringBuilder all = new StringBuilder();
        for (String name : processes.keySet()) {
            all.append("=== ").append(name).append('\n').append(Files.readString(log(name)));
        }
        return all.toString();
    }

    @Override
    public void close() throws InterruptedException {
        for (Process process : processes.values()) {
            process.destroyForcibly().waitFor();
        }
    }
}
