package org.steelworks.data.pack;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.shard.ShardFile;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.text.tokens.TinyTokenizer;

/** Packs unusual texts in a JVM with a small heap. Quadratic work on any of them would take hours. */
@Timeout(300)
final class PackMemoryTest {
    private static final int WORD_BYTES = 16 << 20;
    private static final int BLOCK = 1 << 16;

    @TempDir
    private Path folder;

    /** Merging the whole word at once would need 448 MiB. */
    @Test
    void aLongWordNeedsOnlyTheMemoryOfItsTextAndIds() throws Exception {
        Path input = write("word.jsonl", List.of("l".repeat(WORD_BYTES)));

        assertThat(pack(input, 160)).endsWith("1 documents");

        int[] expected = new int[WORD_BYTES / 2 + 1];
        Arrays.fill(expected, TinyTokenizer.LL);
        expected[WORD_BYTES / 2] = TinyTokenizer.EOS;
        assertThat(Arrays.mismatch(packedIds(), expected)).isEqualTo(-1);
    }

    /** Each word fits an entry of the cache, and entries for all of them would need 96 MB. No capitals merge. */
    @Test
    void wordsThatNeverRepeatDoNotFillTheHeap() throws Exception {
        List<String> texts = new ArrayList<>();
        for (int first = 0; first < 3_000_000; first += 1000) {
            StringBuilder text = new StringBuilder();
            for (int word = first; word < first + 1000; word++) {
                text.append(' ');
                for (int letter = 0, rest = word; letter < 5; letter++, rest /= 26) {
                    text.append((char) ('A' + rest % 26));
                }
            }
            texts.add(text.toString());
        }

        assertThat(pack(write("words.jsonl", texts), 64)).endsWith("3000 documents");

        int[] expected = texts.stream()
                .flatMapToInt(text -> IntStream.concat(text.chars(), IntStream.of(TinyTokenizer.EOS)))
                .toArray();
        assertThat(Arrays.mismatch(packedIds(), expected)).isEqualTo(-1);
    }

    /** An encoding thread reads the plain file, and the calling thread reads the compressed one. */
    @ParameterizedTest
    @ValueSource(strings = {"word.jsonl", "word.jsonl.gz"})
    void aDocumentThatExceedsTheHeapIsReportedWithItsFile(String name) throws Exception {
        Path input = write(name, List.of("first", "l".repeat(WORD_BYTES)));

        assertThat(pack(input, 32)).contains(input + ": ", "Java heap", "split", "STEEL_JVM_FLAGS=-Xmx");
        assertThat(folder.resolve("out/index.json")).doesNotExist();
    }

    private Path write(String name, List<String> texts) throws IOException {
        Path file = folder.resolve(name);
        try (OutputStream plain = Files.newOutputStream(file);
                OutputStream out = name.endsWith(".gz") ? new GZIPOutputStream(plain) : plain) {
            for (String text : texts) {
                out.write(("{\"text\":\"" + text + "\"}\n").getBytes(StandardCharsets.UTF_8));
            }
        }
        return file;
    }

    /** Returns what the process printed. */
    private String pack(Path input, int heapMebibytes) throws IOException, InterruptedException {
        Path log = folder.resolve("log");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-Xmn8m",
                        "-Xmx" + heapMebibytes + "m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        input.toString(),
                        TinyTokenizer.write(folder.resolve("tok")).toString(),
                        folder.resolve("out").toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(log).strip();
    }

    private int[] packedIds() throws IOException {
        Path out = folder.resolve("out");
        List<ShardIndex.Shard> shards = ShardIndex.read(out).shards();
        assertThat(shards).hasSize(1);
        try (ShardFile shard = ShardFile.open(out.resolve(shards.get(0).file()), BLOCK)) {
            int[] ids = new int[Math.toIntExact(shard.blocks() * BLOCK)];
            for (int block = 0; block < shard.blocks(); block++) {
                shard.read(block, ids, block * BLOCK);
            }
            return Arrays.copyOf(ids, Math.toIntExact(shards.get(0).tokens()));
        }
    }

    /** Takes the input, the tokenizer and the output folder. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws IOException {
            PackSpec spec = new PackSpec(
                    List.of(Path.of(args[0])),
                    Path.of(args[1]),
                    Path.of(args[2]),
                    BLOCK,
                    PackSpec.AUTO_SIZE,
                    new PackRules.Corrected(FieldRule.TEXT),
                    2);
            System.out.println(PackRun.run(spec, progress -> {}).documents() + " documents");
        }
    }
}
