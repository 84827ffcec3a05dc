package org.steelworks.ops.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.OwnCorpus;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.node.wiring.LocalNode;

/** Pretraining runs of commit 5d4b7c4c keep their token ids, their ignored target and their validation rule. */
@Timeout(900)
class ReleasedValidationSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-validation");
    private static final Path RUN = ROOT.resolve("run");
    private static final Path RECIPE = ROOT.resolve("work/recipe.yaml");

    /** Another CPU rounds fp32 sums differently, by about 1e-7 in each of 400 steps. The other rule differs by over 0.01. */
    private static final double CROSS_CPU_TOLERANCE = 2e-3;

    private ReleasedFolders folders;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract("validation.zip", ROOT);
    }

    @AfterEach
    void remove() throws IOException {
        folders.close();
    }

    @Test
    void aRunResumesWithItsOwnRuleAndExportsItsTokenizersEnd() throws Exception {
        String recorded = Files.readString(RUN.resolve("recipe.resolved.yaml"));
        assertThat(Steel.expectFailure("train", RECIPE, "--dir", RUN, "--resume", "--set=train.validation_rule=spread"))
                .contains("train.validation_rule is spread", "has first");

        Steel.ok("train", RECIPE, "--dir", RUN, "--resume", "--new-chapter");

        String[] expected = ReleasedFolders.columns("validation-ends.txt", "run");
        assertThat(RUN.resolve("recipe.resolved.yaml")).hasContent(recorded);
        assertThat(Steel.metric(RUN, 400, "validation_loss"))
                .isCloseTo(Double.parseDouble(expected[3]), within(CROSS_CPU_TOLERANCE));
        // Results are bit-identical only on the same CPU model. A different model starts a new chapter.
        if (StepLedgerReader.chapter(new DirectoryStore(RUN), "").number() == 1) {
            assertThat(ReleasedFolders.actualDigests(RUN))
                    .isEqualTo(new ReleasedFolders.RunDigests(expected[1], expected[2]));
        }
        Steel.ok("export", RUN, "--out", ROOT.resolve("export"));
        assertThat(Steel.JSON
                        .readTree(ROOT.resolve("export/config.json").toFile())
                        .path("eos_token_id")
                        .asInt())
                .isEqualTo(OwnCorpus.id(RUN.resolve("tokenizer"), OwnCorpus.END));
    }

    @Test
    void aJobIsFoundByItsKeyAndComparedWithANewOne() throws Exception {
        OwnCorpus.edit(ROOT.resolve("work/config.json"), json -> json.remove("eos_token_id"));
        try (LocalNode node = LocalNode.start(new LocalNode.Options(ROOT.resolve("cluster/node"), 1, 1, 0, Map.of()))) {
            assertThat(steel(
                                    node,
                                    "submit",
                                    RECIPE,
                                    "--key=first",
                                    "--set=train.steps=4000",
                                    "--set=train.validate_every=2000")
                            .out()
                            .strip())
                    .isEqualTo("pretrain-0001");

            steel(node, "submit", RECIPE, "--set=train.steps=2", "--follow");

            CliRun compared = steel(node, "compare", "pretrain-0001", "pretrain-0002");
            assertThat(compared.out())
                    .containsPattern("train.ignore_index +A: 151643 +B: 277")
                    .containsPattern("train.validation_rule +A: first +B: spread");
            assertThat(compared.err()).contains("different validation rules");
        }
    }

    private static CliRun steel(LocalNode node, Object... arguments) {
        CliRun run = CliRun.of(Stream.concat(
                        Stream.of(arguments), Stream.of("--cluster", node.url(), "--token-file", node.tokenFile()))
                .toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }
}
