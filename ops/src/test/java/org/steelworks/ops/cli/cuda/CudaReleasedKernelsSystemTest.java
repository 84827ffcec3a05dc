package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.Steel;

/** GPU runs that commit 5d4b7c4c began on the stand-in with PyTorch 2.7.1 keep the stock kernels in a new chapter. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(900)
class CudaReleasedKernelsSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-kernels");

    /** Another libtorch or CPU rounds bf16 products differently, by up to 0.4 % of single values of a loss of 5. */
    private static final double TOLERANCE = 0.02;

    /** These items follow PyTorch, or the CPU on which the stand-in computes. */
    private static final Pattern OF_THE_MACHINE =
            Pattern.compile("cpu\\..*|libtorch.*|cuda|cuda\\.(self_test|cublas)|env\\.CUBLAS_WORKSPACE_CONFIG");

    @ParameterizedTest
    @ValueSource(strings = {"saved", "unsaved"})
    void aRunResumesInANewChapter(String name) throws Exception {
        try (ReleasedFolders folders = ReleasedFolders.extract("kernels.zip", ROOT)) {
            Path run = ROOT.resolve(name);
            Path recipe = ROOT.resolve("work/recipe.yaml");
            Fingerprint released = fingerprint(ROOT.resolve("saved"));
            assertThat(Steel.expectFailure("train", recipe, "--dir", run, "--resume", "--set=train.kernels=fused"))
                    .contains("train.kernels is fused");

            assertThat(Steel.expectFailure("train", recipe, "--dir", run, "--resume", "--workers=1"))
                    .contains("--new-chapter");

            Steel.ok("train", recipe, "--dir", run, "--resume", "--new-chapter");

            String[] expected = ReleasedFolders.columns("kernels-ends.txt", "saved");
            assertThat(withoutTheMachine(fingerprint(run))).isEqualTo(withoutTheMachine(released));
            assertThat(Steel.metric(run, 120, "loss")).isCloseTo(Double.parseDouble(expected[3]), within(TOLERANCE));
        }
    }

    private static Fingerprint fingerprint(Path run) throws IOException {
        return CheckpointLocation.find(run).checkpoint().manifest().facts().fingerprint();
    }

    private static Map<String, String> withoutTheMachine(Fingerprint fingerprint) {
        Map<String, String> items = new TreeMap<>(fingerprint.items());
        items.keySet().removeIf(OF_THE_MACHINE.asMatchPredicate());
        return items;
    }
}
