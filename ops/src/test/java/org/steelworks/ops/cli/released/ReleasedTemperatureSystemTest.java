package org.steelworks.ops.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.node.wiring.LocalNode;

/**
 * Finishes a GRPO job at temperature 2, a DPO job and a queued GRPO job of commit b8723755c. Their ledgers, which
 * have a digest of every gradient, must equal that commit's.
 * On another CPU model they have its kernels and arithmetic, and nearly its gradients.
 */
@Timeout(900)
class ReleasedTemperatureSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-temperature");
    private static final Path JOBS = ROOT.resolve("cluster/node/jobs");
    private static final String WARNING = "trains the policy at temperature 1";

    /** Another CPU rounds fp32 sums differently, by about 1e-7 each. The temperature would halve the gradient. */
    private static final double CROSS_CPU_PERCENT = 0.1;

    private ReleasedFolders folders;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract("temperature.zip", ROOT);
    }

    @AfterEach
    void remove() throws IOException {
        folders.close();
    }

    @Test
    void shouldKeepTheLossOfEarlierJobsAndUseTheTemperatureInNewOnes() throws Exception {
        try (LocalNode node = LocalNode.start(new LocalNode.Options(ROOT.resolve("cluster/node"), 1, 1, 0, Map.of()))) {
            steel(node, "resume", "grpo-0001", "--new-chapter");
            steel(node, "resume", "dpo-0002", "--new-chapter");
            steel(node, "scale", "grpo-0003", 1);
            steel(node, "submit", ROOT.resolve("work/grpo.yaml"), "--set=train.steps=1");
            steel(node, "wait", "grpo-0001", "dpo-0002", "grpo-0003", "grpo-0004");
        }

        Chapter resumed = StepLedgerReader.chapter(new DirectoryStore(JOBS.resolve("grpo-0001")), "");
        boolean isSameCpu = resumed.number() == 1;
        if (!isSameCpu) {
            assertThat(resumed.differs()).contains("cpu.").doesNotContain("kernels was", "arithmetic was");
        }
        for (String job : new String[] {"grpo-0001", "dpo-0002", "grpo-0003"}) {
            String[] expected = ReleasedFolders.columns("temperature-ends.txt", job);
            assertThat(Steel.metric(JOBS.resolve(job), Integer.parseInt(expected[2]), "grad_norm"))
                    .as(job)
                    .isCloseTo(Double.parseDouble(expected[3]), withinPercentage(CROSS_CPU_PERCENT));
            if (isSameCpu) {
                assertThat(ReleasedFolders.actualDigests(JOBS.resolve(job)).ledger())
                        .as(job)
                        .isEqualTo(expected[1]);
            }
        }
        // The random model's distributions are nearly uniform, so the temperature only scales the gradient.
        assertThat(Steel.metric(JOBS.resolve("grpo-0004"), 1, "grad_norm"))
                .isCloseTo(Steel.metric(JOBS.resolve("grpo-0003"), 1, "grad_norm") / 2, withinPercentage(5));
        assertThat(JOBS.resolve("grpo-0001/run.log")).content().contains(WARNING);
        assertThat(JOBS.resolve("grpo-0003/run.log")).content().contains(WARNING);
        assertThat(JOBS.resolve("grpo-0004/run.log")).content().doesNotContain(WARNING);
    }

    private static void steel(LocalNode node, Object... arguments) {
        CliRun run = CliRun.of(Stream.concat(
                        Stream.of(arguments), Stream.of("--cluster", node.url(), "--token-file", node.tokenFile()))
                .toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
    }
}
