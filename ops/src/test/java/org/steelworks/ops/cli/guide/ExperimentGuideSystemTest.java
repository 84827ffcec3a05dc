package org.steelworks.ops.cli.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.NodeProcesses;

/** Runs the {@code sh} blocks of the experiments guide on a real node, after the tutorial's steps that it requires. */
@Tag("long")
@Timeout(900)
class ExperimentGuideSystemTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern COMMANDS = Pattern.compile("(?ms)^```sh\n(.*?)^```");
    private static final int TUTORIAL_STEPS = 3;

    @TempDir
    private Path folder;

    @Test
    void shouldSweepAndDownloadTheBestRun() throws Exception {
        GuideShell shell = new GuideShell(folder);
        for (String name : List.of("LICENSE", "NOTICE", "docs")) {
            Files.createSymbolicLink(folder.resolve(name), HOME.resolve(name));
        }
        shell.run(String.join("", commandsOf("tutorial.md").subList(0, TUTORIAL_STEPS)));

        try (NodeProcesses nodes = new NodeProcesses(folder.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 1");
            nodes.awaitWorkers("idle");
            List<String> printed = shell.run(nodes.shellExports()
                    + String.join("", commandsOf("experiments.md"))
                            .replace("download ID", "download $(sed -n 2p rates.csv | cut -d, -f1)"));

            assertThat(printed).noneMatch(line -> line.contains("without validation") || line.contains("not ranked"));
            assertThat(nodes.json("jobs", "--json").path("jobs")).isEmpty();
        }
        assertThat(Files.readAllLines(folder.resolve("rates.csv")).subList(1, 7))
                .allMatch(row -> row.contains(",succeeded,"));
        assertThat(folder.resolve("rates.svg")).isNotEmptyFile();
        assertThat(folder.resolve("my/best/model.safetensors")).isNotEmptyFile();
    }

    private static List<String> commandsOf(String guide) throws IOException {
        return COMMANDS.matcher(Files.readString(HOME.resolve("docs/guides").resolve(guide)))
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
