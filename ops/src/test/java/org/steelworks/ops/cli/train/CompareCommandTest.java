package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.node.http.RunningServer;

class CompareCommandTest {
    @TempDir
    Path folder;

    private Path runWithoutSteps(String name) throws IOException {
        Path run = Files.createDirectories(folder.resolve(name));
        Files.writeString(run.resolve("recipe.resolved.yaml"), RunningServer.RECIPE);
        Files.createFile(run.resolve("ledger.jsonl"));
        return run;
    }

    @Test
    void shouldNotCallLedgersWithoutStepsEqual() throws IOException {
        CliRun compared = CliRun.of("compare", runWithoutSteps("a"), runWithoutSteps("b"));

        assertThat(compared.exitCode()).as(compared.err()).isZero();
        assertThat(compared.out())
                .contains("The ledgers of A and B cannot be compared, because at least one of them has no steps.");
    }
}
