package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.shard.DigestCache;
import org.steelworks.data.shard.FileDigest;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** A shard is damaged without a trace in its times, and the background check is too slow to reach it. */
@Timeout(600)
class LastShardCheckSystemTest {
    @Test
    void shouldFindTheDamageBeforeTheRunCompletes(@TempDir Path dir) throws Exception {
        Path recipe = TinyRun.write(dir, 8);
        TrainedRun reference = TrainedRun.reference(recipe, dir.resolve("reference"), 8);
        Path shard = dir.resolve("shards/tiny_process0_0000000000.bin");
        byte[] intact = Files.readAllBytes(shard);
        damageSilently(shard);
        Path run = dir.resolve("run");
        Path log = dir.resolve("log");

        Process train = SteelProcess.start(
                log, List.of("-Dsteel.data.check-rate=1"), List.of("train", recipe, "--dir", run, "--workers=1"));

        assertThat(train.waitFor(5, TimeUnit.MINUTES)).isTrue();
        assertThat(train.exitValue()).as(Files.readString(log)).isEqualTo(1);
        assertThat(log).content().contains(shard.toString(), "was damaged without a change of its size or times");

        Files.write(shard, intact);
        Steel.ok("train", recipe, "--dir", run, "--resume", "--workers=1");
        assertThat(Steel.metric(run, 8, "loss")).isEqualTo(Steel.metric(reference.dir(), 8, "loss"));
    }

    /** Changes a token, and gives the cache the old digest. The cache ignores a file that has only just changed. */
    private static void damageSilently(Path shard) throws IOException {
        String digest = FileDigest.sha256(shard);
        byte[] bytes = Files.readAllBytes(shard);
        bytes[bytes.length - Integer.BYTES] ^= 1;
        Files.write(shard, bytes);
        await().until(() -> {
            DigestCache.ofUser().record(shard, digest);
            return DigestCache.ofUser().sha256(shard).equals(digest);
        });
    }
}
