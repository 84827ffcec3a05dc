package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.http.Role;
import org.steelworks.ops.node.http.RunningServer;
import org.steelworks.ops.remote.hub.HubSettings;

/**
 * Tests that {@code steel finetune --cluster} asks about its reward command and its environment before it plans. The
 * data does not exist, so a command that passes the check stops before it runs a program or connects to an environment.
 */
@Timeout(120)
class EarlyAccessCheckTest {
    private static final String LISTED_URL = "http://127.0.0.1:1/listed";
    private static final String OTHER_URL = "http://127.0.0.1:1/other";

    private static RunningServer server;
    private static Path submitter;
    private static Path out;
    private static Path script;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        out = Files.createDirectory(dir.resolve("out"));
        script = Files.writeString(out.resolve("listed.py"), "");
        server = new RunningServer(
                Files.createDirectory(dir.resolve("node")),
                ConfigFactory.parseMap(Map.of(
                        "steel.access.environments",
                        List.of(LISTED_URL),
                        "steel.access.reward-commands",
                        List.of(List.of("python3", script.toString())))),
                new HubSettings(Map.of("HF_HOME", dir.resolve("hf").toString(), "HF_HUB_OFFLINE", "1"), Duration.ZERO));
        submitter = Files.writeString(dir.resolve("token"), server.newToken("ada", Role.SUBMITTER));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void shouldReportBothRefusalsBeforeItWritesAnything() {
        CliRun run = finetune(server.url(), submitter, "--reward=python3 x.py", "--environment=" + OTHER_URL);

        assertThat(run.exitCode()).as(run.err()).isEqualTo(CommandFailure.UNAUTHORISED);
        assertThat(run.err())
                .contains("may not run [\"python3\",\"x.py\"]", "steel.access.reward-commands")
                .contains("may not connect to " + OTHER_URL, "steel.access.environments")
                .doesNotContain("listed");
        assertThat(out.toFile().list()).containsExactly("listed.py");
    }

    @Test
    void shouldPassWhatASubmissionWouldAccept() {
        assertPasses(submitter, "--reward=python3 " + script, "--environment=ws://127.0.0.1:1/listed/");
        assertPasses(submitter, "--reward=gsm8k");
        assertPasses(server.tokens.tokenFile(), "--reward=python3 x.py", "--environment=" + OTHER_URL);
        // A relative word names a file in the recipe's folder, which planning may still have to write.
        assertPasses(submitter, "--reward=python3 listed.py");
        assertPasses(submitter, "--reward=python3 x.py split/train.jsonl");
        // A setting replaces the option.
        assertPasses(submitter, "--reward=python3 x.py", "--set=grpo.reward.command=[python3, listed.py]");
        assertPasses(submitter, "--reward=python3 x.py", "--set=grpo.reward={name: gsm8k}");
    }

    /** An earlier release answers with 404. */
    @ParameterizedTest
    @ValueSource(ints = {404, 503})
    void shouldSkipTheCheckIfTheClusterCannotAnswerIt(int status) throws IOException {
        HttpServer other = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        other.createContext("/", exchange -> {
            exchange.sendResponseHeaders(exchange.getRequestMethod().equals("GET") ? 200 : status, 2);
            exchange.getResponseBody().write("{}".getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        other.start();
        try {
            assertPassed(finetune("http://127.0.0.1:" + other.getAddress().getPort(), submitter, "--reward=sh x"));
        } finally {
            other.stop(0);
        }
    }

    private static void assertPasses(Path token, String... options) {
        assertPassed(finetune(server.url(), token, options));
    }

    private static void assertPassed(CliRun run) {
        assertThat(run.err()).contains("check the path given with --data");
    }

    private static CliRun finetune(String url, Path token, String... options) {
        List<Object> command = new ArrayList<>(List.of("finetune", out.resolveSibling("model"), "--out", out));
        command.addAll(List.of("--data", out.resolveSibling("absent.jsonl"), "--cluster", url, "--token-file", token));
        command.addAll(List.of(options));
        return CliRun.of(command.toArray());
    }
}
