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
import org.steelworks.gpu.kernel.CpuInfo;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.Steel;

/** GPU runs that commit 5d4b7c4c began on the stand-in keep the stock kernels and their bits. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(900)
class CudaReleasedKernelsSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-kernels");

    /** Another CPU rounds the stand-in's bf16 products differently, by up to 0.4 % of single values of a loss of 5. */
    private static final double CROSS_CPU_TOLERANCE = 0.02;

    /** The stand-in computes on the CPU, so these items follow the CPU model. */
    private static final Pattern OF_THE_CPU = Pattern.compile("cpu\\..*|cuda\\.self_test");

    @ParameterizedTest
    @ValueSource(strings = {"saved", "unsaved"})
    void aRunResumesWithItsOwnBits(String name) throws Exception {
        try (ReleasedFolders folders = ReleasedFolders.extract("kernels.zip", ROOT)) {
            Path run = ROOT.resolve(name);
            Path recipe = ROOT.resolve("work/recipe.yaml");
            Fingerprint released = fingerprint(ROOT.resolve("saved"));
            // Results are bit-identical only on the same CPU model. A different model starts a new chapter.
            boolean sameCpu = released.items()
                    .entrySet()
                    .containsAll(CpuInfo.read().fingerprintItems().entrySet());
            assertThat(Steel.expectFailure("train", recipe, "--dir", run, "--resume", "--set=train.kernels=fused"))
                    .contains("train.kernels is fused");

            Steel.ok("train", recipe, "--dir", run, "--resume", sameCpu ? "--workers=1" : "--new-chapter");

            String[] expected = ReleasedFolders.columns("kernels-ends.txt", "saved");
            assertThat(withoutTheCpu(fingerprint(run))).isEqualTo(withoutTheCpu(released));
            assertThat(Steel.metric(run, 120, "loss"))
                    .isCloseTo(Double.parseDouble(expected[3]), within(CROSS_CPU_TOLERANCE));
            if (sameCpu) {
                assertThat(ReleasedFolders.actualDigests(run))
                        .isEqualTo(new ReleasedFolders.RunDigests(expected[1], expected[2]));
            }
        }
    }

    private static Fingerprint fingerprint(Path run) throws IOException {
        return CheckpointLocation.find(run).checkpoint().manifest().facts().fingerprint();
    }

    private static Map<String, String> withoutTheCpu(Fingerprint fingerprint) {
        Map<String, String> items = new TreeMap<>(fingerprint.items());
        items.keySet().removeIf(OF_THE_CPU.asMatchPredicate());
        return items;
    }
}
