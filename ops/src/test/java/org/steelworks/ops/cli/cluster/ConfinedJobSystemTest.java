package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests that jobs of the submitter role can run only allowlisted reward commands, which do not inherit the node's
 * credentials. {@code RoleTableTest}, {@code AccessGuardTest} and {@code RewardProgramTest} are the fast counterparts.
 */
@Tag("long")
@Timeout(600)
class ConfinedJobSystemTest {
    @TempDir
    Path folder;

    private int port;

    @Test
    void shouldRunAnAllowlistedRewardCommandWithoutTheNodesHubToken() throws Exception {
        port = FreePort.find();
        Path capturedSecretFile = folder.resolve("seen");
        Files.writeString(
                folder.resolve("reward.sh"),
                "echo \"${HF_TOKEN:-${AWS_SECRET_ACCESS_KEY:-none}}\" > " + capturedSecretFile
                        + "\nwhile read -r line; do echo ${#line}; done\n");
        Path recipe = recipe();
        Process node = startNode();
        try {
            Path adminToken = folder.resolve("node/token");
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> steel(adminToken, "jobs").exitCode() == 0);
            Path submitterToken = Files.writeString(
                    folder.resolve("ada"),
                    runSuccessfully(adminToken, "token", "create", "--role", "submitter", "--name", "ada"));

            CliRun refused = steel(submitterToken, "submit", recipe, "--set", "grpo.reward.command=[sh, -c, exit]");
            assertThat(refused.exitCode()).isNotZero();
            assertThat(refused.err()).contains("may not run [\"sh\",\"-c\",\"exit\"]", "steel.access.reward-commands");

            String job = runSuccessfully(submitterToken, "submit", recipe, "--follow");
            assertThat(capturedSecretFile).hasContent("none");
            Files.delete(capturedSecretFile);
            runSuccessfully(submitterToken, "ledger", "verify", job);
            assertThat(capturedSecretFile).hasContent("none");

            runSuccessfully(adminToken, "submit", recipe, "--follow");
            assertThat(capturedSecretFile).hasContent("marker");
        } finally {
            SteelProcess.kill(node);
        }
    }

    private Path recipe() throws IOException {
        TinyModel.write(folder.resolve("model"));
        Files.writeString(folder.resolve("prompts.jsonl"), "{\"prompt\": \"1 + 1\"}\n{\"prompt\": \"2 + 1\"}\n");
        return Files.writeString(
                folder.resolve("grpo.yaml"),
                """
                kind: grpo
                model: {init: model}
                data: {train: [{path: prompts.jsonl}]}
                grpo: {completions: 2, prompt_tokens: 120, new_tokens: 4, reward: {command: [sh, reward.sh]}}
                train: {steps: 1, global_batch: 2, micro_batch: 1, precision: fp32, schedule: {warmup_steps: 0}}
                """);
    }

    private Process startNode() throws IOException {
        Path config = Files.writeString(
                folder.resolve("node.conf"),
                """
                steel {
                  node { name = node-1, dir = node, host = 127.0.0.1, port = %d, roles = [control, data, gpu] }
                  http.port = %d
                  access { read-roots = ["%s"], reward-commands = [[sh, "%s"]] }
                }
                """
                        .formatted(FreePort.find(), port, folder, folder.resolve("reward.sh")));
        ProcessBuilder node = SteelProcess.builder(
                        List.of("-XX:TieredStopAtLevel=1", "-Xmx512m"), List.of("node", "--config", config))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("node.log").toFile());
        node.environment().put("HF_TOKEN", "marker");
        node.environment().put("AWS_SECRET_ACCESS_KEY", "marker");
        return node.start();
    }

    private String runSuccessfully(Path token, Object... arguments) {
        CliRun run = steel(token, arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out().strip();
    }

    private CliRun steel(Path token, Object... arguments) {
        return CliRun.of(Stream.concat(
                        Stream.of(arguments), Stream.of("--cluster", "http://127.0.0.1:" + port, "--token-file", token))
                .toArray());
    }
}
