package org.steelworks.core.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.testkit.TestModels;

public class SpecDigestTest {
    private static final ModelSpec MODEL = TestModels.small()
            .feedForward(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V3, MlpKind.SENET, 64, 4, 6, 1))
            .tokenIds(-1, 7)
            .build();

    /** Returns the digest of a fixed run of this model. */
    public static String digestOf(ModelSpec model) {
        RunSpec.Training run = run("a", 10, 1, ONE_WORKER, 1);
        return SpecDigest.of(
                new RunSpec.Training(
                        new ModelSource("config.json", model, null, null),
                        run.data(),
                        run.train(),
                        run.checkpoint(),
                        ONE_WORKER),
                Map.of("a/shards", "content"));
    }

    private static RunSpec.Training run(String folder, long steps, long seed, ClusterSpec cluster, int keep) {
        return new RunSpec.Training(
                new ModelSource(folder + "/config.json", MODEL, null, null),
                new DataSpec(
                        List.of(new DataSpec.ShardSource(folder + "/shards", 0.5)),
                        List.of(),
                        64,
                        DataSpec.Order.PERMUTED),
                TrainSpec.builder()
                        .steps(steps)
                        .globalBatch(64)
                        .microBatch(4)
                        .accumulate(2)
                        .optimizer(new TrainSpec.Optimizer(3e-4, 0.9, 0.95, 1e-8, 0.05, List.of("*.bias"), 1.0))
                        .schedule(new TrainSpec.Schedule(TrainSpec.Schedule.Shape.COSINE, 1000, 0.0, 16))
                        .seed(seed)
                        .ignoreIndex(151643)
                        .validateBatches(100)
                        .build(),
                new CheckpointSpec(folder + "/ck", 5, keep, keep, 0, "s3://bucket/" + keep),
                cluster);
    }

    private static final ClusterSpec ONE_WORKER = new ClusterSpec(
            1, 1, ClusterSpec.ALL, 1, ClusterSpec.FingerprintMismatchPolicy.WAIT, ClusterSpec.AUDIT_AUTO);

    @Test
    void shouldMatchTheDigestOfTheDocumentedCanonicalJson() {
        // SHA-256 of the documented canonical JSON, computed with Python's json, decimal and hashlib.
        assertThat(SpecDigest.of(run("/a", 20, 3407, ONE_WORKER, 3), Map.of("/a/shards", "ab12")))
                .isEqualTo("16aa0626e6198528bf68eebdca31f38bbded6e266cdab0c5c95cb48a2f8170cd");
    }

    @Test
    void shouldCoverTheInitialValuesOfKeysThatAResumeMayChange() {
        RunSpec.Training run = run("/a", 20, 3407, ONE_WORKER, 3);
        RunSpec.Training leaner = run.withTraining(run.train().withMicroBatching(TrainSpec.Precision.FP32, 4, 1), null);
        Map<String, String> contents = Map.of("/a/shards", "ab12");

        assertThat(SpecDigest.of(leaner, SpecDigest.ChangeableValues.of(run), contents))
                .isEqualTo(SpecDigest.of(run, contents))
                .isNotEqualTo(SpecDigest.of(leaner, contents));
    }

    @Test
    void shouldIncludeTheDeviceUnlessItIsTheCpu() {
        RunSpec.Training cpu = run("/a", 20, 3407, ONE_WORKER, 3);
        RunSpec.Training cuda = new RunSpec.Training(
                cpu.model(),
                cpu.data(),
                cpu.train().toBuilder().device(TrainSpec.Device.CUDA).build(),
                cpu.checkpoint(),
                cpu.cluster());

        assertThat(SpecDigest.canonicalJson(cpu, Map.of("/a/shards", "ab12"))).doesNotContain("device");
        assertThat(SpecDigest.canonicalJson(cuda, Map.of("/a/shards", "ab12"))).contains("\"device\":\"cuda\"");
    }

    @Test
    void shouldIncludeABf16ReduceDtype() {
        RunSpec.Training plain = run("/a", 20, 3407, ONE_WORKER, 3);
        TrainSpec train =
                plain.train().withReduceDtype(TrainSpec.ReduceDtype.BF16).withSteps(30);
        RunSpec.Training bf16 =
                new RunSpec.Training(plain.model(), plain.data(), train, plain.checkpoint(), ONE_WORKER);

        assertThat(SpecDigest.canonicalJson(bf16, Map.of("/a/shards", "ab12"))).contains("\"reduce_dtype\":\"bf16\"");
    }

    @Test
    void shouldNotDependOnStepsClusterCheckpointOrFolders() {
        String digest = SpecDigest.of(run("/a", 20, 3407, ONE_WORKER, 3), Map.of("/a/shards", "ab12"));

        assertThat(SpecDigest.of(
                        run(
                                "/b",
                                99,
                                3407,
                                new ClusterSpec(2, 8, 1, 4, ClusterSpec.FingerprintMismatchPolicy.CHAPTER, 7),
                                9),
                        Map.of("/b/shards", "ab12")))
                .isEqualTo(digest);
    }

    @Test
    void shouldDependOnSeedAndDataContent() {
        String digest = SpecDigest.of(run("/a", 20, 3407, ONE_WORKER, 3), Map.of("/a/shards", "ab12"));

        assertThat(SpecDigest.of(run("/a", 20, 3408, ONE_WORKER, 3), Map.of("/a/shards", "ab12")))
                .isNotEqualTo(digest);
        assertThat(SpecDigest.of(run("/a", 20, 3407, ONE_WORKER, 3), Map.of("/a/shards", "ab13")))
                .isNotEqualTo(digest);
    }

    @Test
    void shouldDependOnMixtureDatasetsOrderAndWeights() {
        String digest = mixtureDigest("/a/x", 1, "/a/y", 2);

        assertThat(mixtureDigest("/b/one", 1, "/b/two", 2))
                .as("the contents are the same")
                .isEqualTo(digest);
        assertThat(mixtureDigest("/a/x", 2, "/a/y", 1)).isNotEqualTo(digest);
        assertThat(mixtureDigest("/a/y", 2, "/a/x", 1)).isNotEqualTo(digest);
        assertThat(SpecDigest.of(run("/a", 20, 3407, ONE_WORKER, 3), Map.of("/a/shards", "content 0")))
                .isNotEqualTo(digest);
    }

    /**
     * Returns the spec digest for a mixture of two datasets. Folders named y or two have the content digest "content
     * 1", and the others "content 0".
     */
    private static String mixtureDigest(String first, double weight, String second, double secondWeight) {
        RunSpec.Training spec = run("/a", 20, 3407, ONE_WORKER, 3);
        Map<String, String> contentDigests =
                Map.of("/a/x", "content 0", "/b/one", "content 0", "/a/y", "content 1", "/b/two", "content 1");
        return SpecDigest.of(
                new RunSpec.Training(
                        spec.model(),
                        new DataSpec(
                                List.of(
                                        new DataSpec.ShardSource(first, weight),
                                        new DataSpec.ShardSource(second, secondWeight)),
                                List.of(),
                                64,
                                DataSpec.Order.PERMUTED),
                        spec.train(),
                        spec.checkpoint(),
                        spec.cluster()),
                contentDigests);
    }

    @Test
    void shouldReportAPathWhoseContentDigestIsMissing() {
        assertThatThrownBy(() -> SpecDigest.of(run("/a", 20, 3407, ONE_WORKER, 3), Map.of()))
                .hasMessageContaining("data.train")
                .hasMessageContaining("/a/shards");
    }
}
