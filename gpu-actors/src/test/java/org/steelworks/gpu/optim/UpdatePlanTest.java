package org.steelworks.gpu.optim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.NamePattern;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.MuonSetups;

class UpdatePlanTest {
    private final ParameterTable table = ParameterTable.of(GoldenFiles.spec("raw_raw"));
    private final BucketPlan buckets = BucketPlan.of(table);

    private UpdatePlan plan(List<String> noDecay) {
        return UpdatePlan.of(table, buckets, new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, noDecay, 1));
    }

    /** Stored Muon runs depend on these cuts. */
    @Test
    void muonCutsBucketsAtMatrixBorders() {
        BucketPlan cut = BucketPlan.of(ParameterTable.of(MuonSetups.LARGE), OptimizerName.MUON);
        int full = 1 << 20;
        int rest = 72_001 * 16 - full;
        int attention = 48 * 16 + 32;
        assertThat(cut.lengths())
                .containsExactly(61 * 16, attention, full, rest, full, rest, full, rest, 32, 61 * 16, 16);
        assertThat(IntStream.range(0, cut.size()).map(cut.units()::unitOf))
                .containsExactly(0, 1, 2, 2, 3, 3, 4, 4, 5, 6, 7);
    }

    @Test
    void bucketIsOneRangeWithoutNoDecayPatterns() {
        UpdatePlan plan = plan(List.of());
        for (Bucket bucket : buckets.buckets()) {
            assertThat(plan.ranges(bucket.ordinal())).containsExactly(new UpdatePlan.Range(0, bucket.length(), 0.05));
        }
    }

    @Test
    void excludingBiasesSplitsALayerIntoThreeRanges() {
        UpdatePlan plan = plan(List.of("*.bias"));
        int vector = table.find("model.layers.0.self_attn.q_proj.bias").vector();
        Bucket layer = buckets.buckets().stream()
                .filter(bucket -> bucket.vector() == vector)
                .findFirst()
                .orElseThrow();
        int weights = 3 * 64 * 64;
        int biases = 3 * 64;
        assertThat(plan.ranges(layer.ordinal()))
                .containsExactly(
                        new UpdatePlan.Range(0, weights, 0.05),
                        new UpdatePlan.Range(weights, biases, 0),
                        new UpdatePlan.Range(weights + biases, layer.length() - weights - biases, 0.05));
    }

    @Test
    void rangesCoverEveryElementOnce() {
        UpdatePlan plan = plan(List.of("*norm*", "*k_proj*", "lm_head.weight"));
        for (Bucket bucket : buckets.buckets()) {
            List<Integer> boundaries = new ArrayList<>();
            int next = 0;
            for (UpdatePlan.Range range : plan.ranges(bucket.ordinal())) {
                assertThat(range.from()).isEqualTo(next);
                next = range.from() + range.length();
                boundaries.add(next);
            }
            assertThat(next).as("range boundaries %s", boundaries).isEqualTo(bucket.length());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "*.bias, model.layers.0.self_attn.q_proj.bias, true",
        "*.bias, model.layers.0.self_attn.q_proj.weight, false",
        "*norm*, model.norm.weight, true",
        "model.layers.?.mlp.*, model.layers.1.mlp.up_proj.weight, true",
        "model.layers.?.mlp.*, model.layers.11.mlp.up_proj.weight, false",
        "*a*b, xaxxbxb, true",
        "*a*b, xaxxbxbc, false",
        "lm_head.weight, lm_head.weight, true",
        "*, anything, true"
    })
    void matchesParameterNamesByGlob(String glob, String name, boolean matches) {
        assertThat(NamePattern.matches(glob, name)).isEqualTo(matches);
    }
}
