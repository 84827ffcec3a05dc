package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.data.shard.format.TokenType;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.run.scores.ScoreCurve;
import org.steelworks.ops.run.scores.ScoresFile;

/** Tests that {@code steel eval --checkpoints} evaluates a run's checkpoints and plots their scores. */
@Timeout(900)
class CheckpointCurveSystemTest {
    private static final String SHARD = "tiny_process0_0000000000.bin";
    private static final int BLOCK = 17;

    @TempDir
    private Path folder;

    @Test
    void shouldPlotTheScoresOfAllCheckpoints() throws Exception {
        Path run = folder.resolve("run");
        CliRun train = CliRun.of(
                "train",
                TinyRun.write(folder, 12),
                "--dir",
                run,
                "--workers",
                1,
                "--set",
                "checkpoint.every_steps=4",
                "--set",
                "checkpoint.keep=3");
        assertThat(train.exitCode()).as(train.err()).isZero();
        writeIndex(folder.resolve("shards"));

        CliRun newest = evaluate(run, "newest");
        CliRun all = evaluate(run, "all");

        assertThat(newest.exitCode()).as(newest.err()).isZero();
        assertThat(all.exitCode()).as(all.err()).isZero();
        assertThat(all.err()).contains("scoring step 4", "scoring step 8", "the last step is done");
        assertThat(all.out()).as("step 12 is not evaluated again").doesNotContain("step 12");
        List<ScoreCurve> curves = ScoreCurve.of(ScoresFile.read(run));
        assertThat(curves).extracting(ScoreCurve::task).containsExactly("ppl");
        assertThat(curves.get(0).points()).extracting(score -> score.step()).containsExactly(4L, 8L, 12L);
        assertThat(curves.get(0).points().get(2).value())
                .as("perplexity decreases")
                .isLessThan(curves.get(0).points().get(0).value());
        assertThat(run.resolve("plots/eval_ppl.svg")).content().contains("ppl over steps", "<title>8: ");
        assertThat(tensorBoardSteps(run.resolve("tensorboard/eval"))).containsExactlyInAnyOrder(4, 8, 12);
        assertThat(evaluate(run, "all").out()).isEmpty();
    }

    private CliRun evaluate(Path run, String checkpoints) {
        return CliRun.of(
                "eval",
                "--model",
                run,
                "--tasks",
                "ppl",
                "--data",
                folder.resolve("shards"),
                "--checkpoints",
                checkpoints,
                "--out",
                folder.resolve("out"));
    }

    /** Returns the steps that have a score in the event files. */
    private static List<Integer> tensorBoardSteps(Path events) throws IOException {
        List<Integer> steps = new ArrayList<>();
        try (Stream<Path> files = Files.list(events)) {
            for (Path file : files.toList()) {
                String text = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
                // in an event, the step (field 2) precedes the summary (field 5), which contains the tag
                int tag = text.indexOf("eval/ppl");
                assertThat(tag).isPositive();
                steps.add((int) text.charAt(text.lastIndexOf('\u0010', tag) + 1));
            }
        }
        return steps;
    }

    private static void writeIndex(Path shards) throws Exception {
        byte[] file = Files.readAllBytes(shards.resolve(SHARD));
        long tokens = ((long) file.length - ShardHeader.BYTES) / Integer.BYTES;
        ShardHeader header = new ShardHeader(TokenType.INT32, tokens);
        String digest = HexFormat.of()
                .formatHex(java.security.MessageDigest.getInstance("SHA-256").digest(file));
        ShardIndex.Shard shard = new ShardIndex.Shard(SHARD, digest, header, tokens / BLOCK, tokens);
        ShardIndex index = new ShardIndex(BLOCK, "none", 64, 62, 63, 1, List.of(shard));
        Files.writeString(shards.resolve(ShardIndex.FILE), index.toJson());
    }
}
