package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Tests Muon and parameter groups through the commands. */
@Timeout(900)
class MuonSystemTest {
    @TempDir
    private Path folder;

    @Tag("long")
    @Test
    void shouldHaveOneHashAcrossAForkAndAReplay() throws IOException {
        Path recipe = TinyRun.write(folder, 12);
        Path config = folder.resolve("config.json");
        // The feed-forward matrices need two buckets each, which start at unaligned offsets.
        Files.writeString(
                config,
                Files.readString(config).replace("size\": 24", "size\": 90001").replace("size\": 16", "size\": 12"));
        Path parent = folder.resolve("parent");
        Path fork = folder.resolve("fork");
        Steel.ok(
                "train",
                recipe,
                "--dir",
                parent,
                "--set",
                "checkpoint.keep_every=4",
                "--set",
                "checkpoint.every_steps=4",
                "--set",
                "train.optimizer={name: muon, groups: [{match: '*embed*', lr_scale: 3}]}");
        Steel.ok(
                "fork",
                parent,
                "--at",
                6,
                "--dir",
                fork,
                "--workers",
                2,
                "--set",
                "cluster.workers={min: 2, max: 2}",
                "--set",
                "cluster.replicas=1");
        assertThat(Steel.hash(fork + "@12")).isEqualTo(Steel.hash(parent + "@12"));
        assertThat(Steel.hash(fork + "@9")).isEqualTo(Steel.hash(parent + "@9"));
        assertThat(Steel.ok("ledger", "verify", fork)).contains("steps 1 to 12 repeat the ledger");
        assertThat(fork.resolve("checkpoints/step-00000012/manifest.json"))
                .content()
                .contains("\"optimizer\":\"muon\"");
        Steel.ok("export", fork, "--out", folder.resolve("exported"));
        assertThat(Steel.expectFailure(
                        "fork",
                        parent,
                        "--at",
                        4,
                        "--dir",
                        folder.resolve("other"),
                        "--set",
                        "train.optimizer={name: adamw}"))
                .contains("train.optimizer.name cannot change from muon to adamw");
    }

    @Tag("long")
    @Test
    void shouldHaveOneHashAfterLosingTheOnlyReplica() throws Exception {
        int steps = 400;
        Path recipe = TinyRun.write(folder, steps);
        Files.writeString(recipe, Files.readString(recipe).replace("name: adamw", "name: muon"));
        TrainedRun killed = new TrainedRun(folder.resolve("killed"));
        Process node = SteelProcess.start(
                folder.resolve("log"),
                List.of("-XX:+UseSerialGC"),
                List.of(
                        "train",
                        recipe,
                        "--dir",
                        killed.dir(),
                        "--workers",
                        2,
                        "--set",
                        "cluster.workers={min: 2, max: 2}",
                        "--set",
                        "cluster.replicas=1"));
        try {
            Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> killed.steps() > 120);
            node.children().findFirst().orElseThrow().destroyForcibly();
            assertThat(node.waitFor()).isZero();
        } finally {
            node.destroyForcibly();
        }

        assertThat(killed.dir().resolve("events.jsonl")).content().contains("is the newest valid checkpoint");
        killed.assertSameAs(TrainedRun.reference(recipe, folder.resolve("reference"), steps), steps);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "groups=[{match: [lm_head.*, embed], lr_scale: 2}] | the pattern 'embed' matches no trained parameter",
                "groups=[{match: m*, lr_scale: 2}, {match: model.n*, lr_scale: 3}] | only parameters of earlier groups",
                "groups=[{match: m*, lr: 2}] | keys [match, lr]",
                "groups=[{match: m*, lr_scale: -1}] | is -1",
                "momentum=0.9 | only Muon reads this key"
            })
    void shouldRefuseInvalidSettings(String setting, String message) throws IOException {
        assertThat(Steel.expectFailure(
                        "config", "validate", TinyRun.write(folder, 12), "--set", "train.optimizer." + setting))
                .contains(message);
    }
}
