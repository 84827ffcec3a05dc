package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.FaultyProxy;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.testkit.RandomFiles;

/** Mirrors and restores files of more than three blocks or parts. */
@Timeout(300)
class MirrorBlocksTest {
    private static final int BLOCK = FileUploads.BLOCK_BYTES;
    private static final int PART_BYTES = 400_000;
    private static final String METRICS = "metrics.jsonl";

    private final MemoryS3 server = new MemoryS3();
    private FaultyProxy proxy;
    private MirroredFolder run;

    @TempDir
    private Path dir;

    @BeforeEach
    void start() throws IOException {
        proxy = server.proxy();
        run = folder("run");
    }

    @AfterEach
    void close() throws IOException {
        proxy.close();
        server.close();
    }

    private MirroredFolder folder(String name) {
        return new MirroredFolder(
                MirroredFolder.of(server, S3Url.parse("s3://plain/run"), dir.resolve(name), null)
                        .mirror(),
                new S3Settings(proxy.environment(), 3, Duration.ofMillis(5), Duration.ofMinutes(2), PART_BYTES));
    }

    /** Returns one line of random text, including its line break. */
    private static String line(int bytes) {
        return Base64.getEncoder()
                        .encodeToString(RandomFiles.bytes(bytes, bytes))
                        .substring(0, bytes - 1) + "\n";
    }

    private void assertRestored(String folder, String name, String expected) throws IOException {
        byte[] restored =
                Files.readAllBytes(folder(folder).restore(false).mirror().dir().resolve(name));
        assertThat(Arrays.mismatch(restored, expected.getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(-1);
    }

    private List<String> uploadedBlocks(String name) {
        List<String> paths = proxy.requests().stream()
                .filter(request ->
                        request.method().equals("PUT") && request.path().contains(name))
                .map(FaultyProxy.Request::path)
                .distinct()
                .toList();
        proxy.reset();
        return paths;
    }

    @Test
    void shouldUploadOnlyTheChangedBlocksOfALog() throws IOException {
        Path metrics = run.train("a", 1).mirror().dir().resolve(METRICS);
        String history = line(3 * BLOCK - 100);

        try (MirrorWriter writer = run.writer(9, 0)) {
            Files.writeString(metrics, history + line(100));
            writer.sync(step -> {});
            assertThat(uploadedBlocks(METRICS)).hasSize(3);

            // The torn line is longer than three of the chunks in which the last line break is sought.
            Files.writeString(
                    metrics, history + line(100) + line(200) + line(13_000).strip());
            writer.sync(step -> {});
            assertThat(uploadedBlocks(METRICS)).hasSize(1);
            assertRestored("grown", METRICS, history + line(100) + line(200));

            // The last line spans two blocks, and only its first part is rewritten.
            String rewritten = history + line(101).strip() + line(200);
            Files.writeString(metrics, rewritten);
            writer.sync(step -> {});
            assertThat(uploadedBlocks(METRICS)).hasSize(1);
            assertRestored("rewritten", METRICS, rewritten);

            Files.writeString(metrics, rewritten + line(2 * BLOCK));
            writer.sync(step -> {});
            assertThat(uploadedBlocks(METRICS)).hasSize(3);
            assertRestored("longer", METRICS, rewritten + line(2 * BLOCK));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4095, 4096, 4097, 3 * 4096, 3 * 4096 + 1, 20_000})
    void shouldEndALogAtItsLastLineBreak(int tornBytes) throws IOException {
        Files.writeString(dir.resolve(METRICS), line(5000) + line(1234) + "x".repeat(tornBytes));
        Files.writeString(dir.resolve(MirrorNames.LEDGER), "\n" + "x".repeat(tornBytes));

        assertThat(LogFiles.lengths(dir)).isEqualTo(Map.of(METRICS, 6234L, MirrorNames.LEDGER, 1L));
    }

    @Test
    void shouldCompareEveryBlockOfAFileThatIsNoLog() throws IOException {
        Path scores = run.train("a", 1).mirror().dir().resolve("scores.jsonl");
        Files.writeString(scores, line(100) + line(3 * BLOCK));
        run.sync(9, 0);
        String changed = line(101).strip() + line(3 * BLOCK);
        Files.writeString(scores, changed);
        proxy.reset();

        run.sync(9, 0);

        assertThat(uploadedBlocks("scores.jsonl")).hasSize(1);
        assertRestored("second", "scores.jsonl", changed);
    }

    @Test
    void shouldResumeTheRestoreOfAMergedQloraModelAndACheckpointInParts() throws IOException {
        Path start = run.train("a", 1).mirror().dir().resolve(RunInputCopies.INITIAL_MODEL_FOLDER);
        RandomFiles.write(start.resolve("model.safetensors"), 3 * BLOCK + 5);
        RandomFiles.write(start.resolve(MergedAdapterFile.FILE), 3 * PART_BYTES + 5);
        String metrics = line(3 * BLOCK + 5);
        Files.writeString(run.mirror().dir().resolve(METRICS), metrics);
        run.sync(9, 0);
        proxy.injectFault(
                request -> request.path().contains(METRICS)
                        && request.headers().getOrDefault("range", "").startsWith("bytes=" + 2 * PART_BYTES),
                99,
                FaultyProxy.Fault.SLOW_DOWN);
        assertThatThrownBy(() -> folder("second").restore(false)).hasMessageContaining("503");
        proxy.reset();

        assertRestored("second", METRICS, metrics);

        RandomFiles.assertSameFiles(dir.resolve("second").resolve(start.getFileName()), start);
        RandomFiles.assertSameFiles(folder("second").checkpoint(1), run.checkpoint(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    void shouldFindTheFirstDifferentStepInAnyBlockOfTheLedger(int step) throws IOException {
        // The gradient of step n lies in block n, and the last block is partial.
        for (int each = 1; each <= 4; each++) {
            run.save("a", each);
            run.append(
                    "{'step':" + each + ",'note':'" + line(900_000 + each).strip() + "','gradient':'a" + each + "'}");
        }
        run.sync(9, 0);
        Files.writeString(
                run.ledger(), Files.readString(run.ledger()).replace("\"a" + step + "\"", "\"b" + step + "\""));
        Disk.delete(run.mirror().checkpoints());

        assertThat(run.repair()).startsWith("step " + (step - 1) + " was restored");
    }
}
