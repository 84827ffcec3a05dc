package org.steelworks.data.pack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.github.luben.zstd.ZstdOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.shard.FileDigest;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.data.shard.ShardFile;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.text.tokens.TinyTokenizer;
import org.steelworks.text.tokens.Tokenizer;

class PackRunTest {
    private static final JsonMapper JSON = new JsonMapper();

    @TempDir
    private Path folder;

    private Path tokenizer;
    private Path in;

    @BeforeEach
    void write() throws IOException {
        tokenizer = TinyTokenizer.write(folder.resolve("tok"));
        in = Files.createDirectories(folder.resolve("in"));
    }

    @Test
    void shouldConcatenateDocuments() throws IOException {
        rows("a.jsonl", "ab", "", "hello");

        PackReport report = PackRun.run(spec("out", 4, 3), p -> {});

        // Expect a, b, EOS, EOS, hell, o, EOS, padded to 12 16-bit tokens.
        assertThat(report.index().shards()).hasSize(1);
        ShardIndex.Shard shard = report.index().shards().get(0);
        assertThat(shard.blocks()).isEqualTo(3);
        assertThat(shard.tokens()).isEqualTo(7);
        int end = TinyTokenizer.EOS;
        int pad = TinyTokenizer.PAD;
        assertThat(ids("out", 4))
                .containsExactly('a', 'b', end, end, TinyTokenizer.HELL, 'o', end, pad, pad, pad, pad, pad);
        assertThat(report.documents()).isEqualTo(3);
        assertThat(report.tokens()).isEqualTo(7);
        assertThat(Files.size(folder.resolve("out").resolve(shard.file()))).isEqualTo(24 + 12 * 2);
        assertThat(FileDigest.sha256(folder.resolve("out").resolve(shard.file())))
                .isEqualTo(shard.sha256());
        assertThat(ShardIndex.read(folder.resolve("out"))).isEqualTo(report.index());
    }

    @Test
    void shouldCutASingleShardToWhatIsNeeded() throws IOException {
        rows("a.jsonl", "abcdefgh");
        PackReport report = PackRun.run(spec("out", 4, PackSpec.AUTO_SIZE), p -> {});
        ShardIndex.Shard shard = report.index().shards().get(0);
        assertThat(shard.header().elements()).isEqualTo(12);
        assertThat(FileDigest.sha256(folder.resolve("out").resolve(shard.file())))
                .isEqualTo(shard.sha256());
        assertThat(ids("out", 4))
                .hasSize(12)
                .startsWith('a', 'b')
                .endsWith(TinyTokenizer.EOS, TinyTokenizer.PAD, TinyTokenizer.PAD, TinyTokenizer.PAD);
    }

    @Test
    void shouldNotDependOnThreadsOrInputLocation() throws IOException {
        Random random = new Random(7);
        for (int f = 0; f < 4; f++) {
            List<String> texts = new ArrayList<>();
            for (int i = 0; i < 800; i++) {
                texts.add("hello 茶 ".repeat(random.nextInt(12)) + i);
            }
            rows("part" + f + ".jsonl", texts.toArray(String[]::new));
        }
        PackRun.run(
                new PackSpec(
                        List.of(in),
                        tokenizer,
                        folder.resolve("one"),
                        33,
                        64,
                        new PackRules.Corrected(FieldRule.TEXT),
                        1),
                p -> {});
        Path moved = Files.move(in, folder.resolve("elsewhere"));
        PackRun.run(
                new PackSpec(
                        List.of(moved),
                        tokenizer,
                        folder.resolve("many"),
                        33,
                        64,
                        new PackRules.Corrected(FieldRule.TEXT),
                        3),
                p -> {});
        assertThat(contents("many")).hasSizeGreaterThan(5).isEqualTo(contents("one"));
    }

    @Test
    void shouldWriteEveryDocumentExactlyOnce() throws IOException {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            texts.add("doc " + i + " " + "x".repeat(i));
        }
        rows("a.jsonl", texts.toArray(String[]::new));
        PackReport report = PackRun.run(spec("out", 16, 7), p -> {});
        List<String> found = new ArrayList<>();
        try (Tokenizer tiny = Tokenizer.open(tokenizer)) {
            List<Integer> document = new ArrayList<>();
            for (int id : ids("out", 16)) {
                if (id == TinyTokenizer.EOS) {
                    found.add(tiny.decode(document.stream().mapToInt(i -> i).toArray(), false));
                    document.clear();
                } else if (id != TinyTokenizer.PAD) {
                    document.add(id);
                }
            }
            assertThat(document).isEmpty();
        }
        assertThat(found).isEqualTo(texts);
        assertThat(report.index().blocks())
                .isEqualTo(7L * report.index().shards().size());
    }

    @Test
    void shouldReadCompressedInputsInSortedOrder() throws IOException {
        Files.createDirectories(in.resolve("sub"));
        rows("b.jsonl", "b");
        try (OutputStream gz = new GZIPOutputStream(Files.newOutputStream(in.resolve("a.jsonl.gz")))) {
            gz.write("{\"text\":\"a\"}\n".getBytes(StandardCharsets.UTF_8));
        }
        try (OutputStream zst = new ZstdOutputStream(Files.newOutputStream(in.resolve("sub/c.jsonl.zst")))) {
            zst.write("{\"text\":\"c\"}".getBytes(StandardCharsets.UTF_8));
        }
        Files.writeString(in.resolve("quarantine.jsonl"), "{\"text\":\"q\"}\n");
        Files.writeString(in.resolve("events.jsonl"), "{\"type\":\"ended\"}\n");
        Files.writeString(in.resolve("notes.txt"), "n");
        List<PackProgress> seen = new ArrayList<>();

        PackReport report = PackRun.run(spec("out", 6, 1), seen::add);

        int end = TinyTokenizer.EOS;
        assertThat(ids("out", 6)).containsExactly('a', end, 'b', end, 'c', end);
        assertThat(report.notes())
                .anyMatch(note -> note.contains("quarantine.jsonl was skipped"))
                .anyMatch(note -> note.contains("events.jsonl was skipped"));
        PackProgress last = seen.get(seen.size() - 1);
        assertThat(last.bytesRead()).isEqualTo(last.bytesTotal()).isPositive();
    }

    @Test
    void shouldQuarantineBadRowsWithLocationAndReason() throws IOException {
        Files.write(
                in.resolve("a.jsonl"),
                "{\"text\":\"a\"}\n\n{\"text\":\n{\"txt\":\"b\"}\n{\"text\":7}\n{\"text\":\"\\ud800\"}\n{\"text\":\"c\"}\n"
                        .getBytes(StandardCharsets.UTF_8));

        PackReport report = PackRun.run(spec("out", 4, 1), p -> {});

        assertThat(report.documents()).isEqualTo(2);
        assertThat(report.blankLines()).isEqualTo(1);
        assertThat(report.rejected()).isEqualTo(4);
        assertThat(report.firstRejects())
                .extracting(r -> r.source() + ":" + r.line())
                .containsExactly("a.jsonl:3", "a.jsonl:4", "a.jsonl:5", "a.jsonl:6");
        assertThat(report.firstRejects().get(1).reason()).contains("it has txt");
        assertThat(report.firstRejects().get(3).reason()).contains("surrogate");
        List<String> lines = Files.readAllLines(folder.resolve("out/quarantine.jsonl"));
        assertThat(lines).hasSize(4);
        assertThat(JSON.readTree(lines.get(1)).path("excerpt").textValue()).isEqualTo("{\"txt\":\"b\"}");
    }

    @Test
    void shouldLeaveOneCompleteFolder() throws IOException {
        rows("a.jsonl", "abc");
        PackRun.run(spec("out", 4, 1), p -> {});
        try (Stream<Path> files = Files.list(folder.resolve("out"))) {
            assertThat(files.map(f -> f.getFileName().toString()))
                    .containsExactlyInAnyOrder(
                            "index.json", "shard_0000000000.bin", "shard_0000000000.sources", "tokenizer");
        }
        try (Tokenizer copy = Tokenizer.open(folder.resolve("out/tokenizer"))) {
            assertThat(copy.digest())
                    .isEqualTo(ShardIndex.read(folder.resolve("out")).tokenizerDigest());
        }
        assertThatThrownBy(() -> PackRun.run(spec("out", 4, 1), p -> {}))
                .isInstanceOf(FileAlreadyExistsException.class)
                .hasMessageContaining("index.json")
                .hasMessageContaining("--out");
    }

    @Test
    void shouldRestartAfterAKill() throws IOException {
        rows("a.jsonl", "abc", "defgh");
        PackRun.run(spec("whole", 4, 1), p -> {});
        Path out = Files.createDirectories(folder.resolve("out"));
        Path aside = Files.createDirectories(out.resolve(".packing"));
        Files.writeString(aside.resolve("shard_0000000001.bin"), "half");
        assertThat(packedAgain()).isEqualTo(contents("whole"));

        Path killedWhileRenaming = Files.move(out, folder.resolve("killed"));
        Files.createDirectories(killedWhileRenaming.resolve(".packing"));
        Files.move(killedWhileRenaming.resolve("index.json"), killedWhileRenaming.resolve(".packing/index.json"));
        Files.move(killedWhileRenaming, out);
        assertThat(packedAgain()).isEqualTo(contents("whole"));

        Files.delete(out.resolve("index.json"));
        Files.createDirectories(aside);
        Files.writeString(aside.resolve("index.json"), "{\"format\": \"ste");
        assertThatThrownBy(this::packedAgain).hasMessageContaining("token files already");
    }

    @Test
    void shouldReportADamagedGzipMemberUnderSteelLlmRules() throws IOException {
        Path file = in.resolve("a.jsonl.gz");
        try (OutputStream gz = new GZIPOutputStream(Files.newOutputStream(file))) {
            gz.write("{\"text\":\"a\"}\n".getBytes(StandardCharsets.UTF_8));
        }
        byte[] second = Files.readAllBytes(file);
        second[0] ^= 1;
        Files.write(file, second, StandardOpenOption.APPEND);

        assertThatThrownBy(() -> PackRun.run(steelLlmSpec(), p -> {}))
                .hasMessageContaining("a.jsonl.gz: cannot be read");
    }

    @Test
    void shouldCountAllLineEndsAndStopAtInvalidUtf8UnderSteelLlmRules() throws IOException {
        String rows = "{\"text\":\"abcdefgh\"}\r\n{\"text\":\"b\"}\r{\"text\":\"c\"}\n\u00c3\n{\"text\":\"d\"}";
        Files.writeString(in.resolve("a.jsonl"), rows, StandardCharsets.ISO_8859_1);

        assertThat(PackRun.run(steelLlmSpec(), p -> {}).documents()).isEqualTo(3);
        assertThat(Files.readAllLines(folder.resolve("out/quarantine.jsonl")))
                .hasSize(2)
                .startsWith(
                        "{\"source\":\"a.jsonl\",\"line\":4,\"reason\":\"the line is not valid UTF-8\",\"excerpt\":\"\"}");
    }

    @Test
    void shouldParseABlankLineAsARowUnderSteelLlmRules() throws IOException {
        Files.writeString(in.resolve("a.jsonl"), "{\"text\":\"abcdefgh\"}\n \t\n{\"text\":\"b\"}\n");

        PackRun.run(steelLlmSpec(), p -> {});

        assertThat(Files.readAllLines(folder.resolve("out/quarantine.jsonl")).get(0))
                .startsWith("{\"source\":\"a.jsonl\",\"line\":2,")
                .endsWith("\"excerpt\":\" \\t\"}");
    }

    @Test
    void shouldReadZstdWithALongWindowUnderSteelLlmRules() throws IOException {
        Path file = in.resolve("a.jsonl.zst");
        try (OutputStream zst = new ZstdOutputStream(Files.newOutputStream(file))) {
            zst.write("{\"text\":\"abcdefgh\"}\n".getBytes(StandardCharsets.UTF_8));
            zst.flush();
        }
        byte[] frame = Files.readAllBytes(file);
        // Set the window descriptor (RFC 8878) to 2^(10 + 18) bytes, twice the decoder's default limit.
        frame[5] = (byte) (18 << 3);
        Files.write(file, frame);

        assertThat(PackRun.run(steelLlmSpec(), p -> {}).documents()).isEqualTo(1);
    }

    @Test
    void shouldPublishNothingWhenAnInputIsDamaged() throws IOException {
        rows("a.jsonl", "abc");
        Files.writeString(in.resolve("b.jsonl.gz"), "this is no gzip file");
        assertThatThrownBy(() -> PackRun.run(spec("out", 4, 1), p -> {}))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("b.jsonl.gz")
                .hasMessageContaining("cannot be read");
        try (Stream<Path> files = Files.list(folder.resolve("out"))) {
            assertThat(files).isEmpty();
        }
    }

    @Test
    void shouldLeaveNoFileOfADiscardedRemainder() throws IOException {
        rows("a.jsonl", "x".repeat(101));
        rows("b.jsonl", "x".repeat(101));
        PackRules rules = new PackRules.Original(SourceSet.SKY, 2, 1);

        PackRun.run(new PackSpec(List.of(in), tokenizer, folder.resolve("out"), 10, 10, rules, 2), p -> {});

        assertThat(contents("out").keySet()).hasSize(5).noneMatch(name -> name.contains("0000000001"));
    }

    @Test
    void shouldSayWhatIsMissing() throws IOException {
        assertThatThrownBy(() -> PackRun.run(spec("out", 4, 1), p -> {})).hasMessageContaining("no *.jsonl");
        Files.writeString(in.resolve("a.jsonl"), "{\"txt\":1}\n");
        assertThatThrownBy(() -> PackRun.run(spec("out", 4, 1), p -> {}))
                .hasMessageContaining("hold no document")
                .hasMessageContaining("1 rows were rejected");
        assertThatThrownBy(() -> spec("out", 1, 1)).hasMessageContaining("--block 1");
        rows("a.jsonl", "abc");
        Path bare = TinyTokenizer.write(folder.resolve("bare"));
        String config = Files.readString(bare.resolve("tokenizer_config.json"));
        Files.writeString(bare.resolve("tokenizer_config.json"), config.replace("\"pad_token\"", "\"unused\""));
        PackSpec padless = new PackSpec(
                List.of(in), bare, folder.resolve("out"), 4, 1, new PackRules.Corrected(FieldRule.TEXT), 1);
        ShardIndex index = PackRun.run(padless, p -> {}).index();
        assertThat(index.padId())
                .as("the pad token defaults to EOS")
                .isEqualTo(index.eosId());
        Files.writeString(bare.resolve("tokenizer_config.json"), config.replace("\"eos_token\"", "\"unused\""));
        PackSpec endless = new PackSpec(
                List.of(in), bare, folder.resolve("endless"), 4, 1, new PackRules.Corrected(FieldRule.TEXT), 1);
        assertThatThrownBy(() -> PackRun.run(endless, p -> {})).hasMessageContaining("names no eos_token");
    }

    private Map<String, String> packedAgain() throws IOException {
        PackRun.run(spec("out", 4, 1), p -> {});
        return contents("out");
    }

    private PackSpec steelLlmSpec() {
        return new PackSpec(
                List.of(in), tokenizer, folder.resolve("out"), 4, 1, new PackRules.Original(SourceSet.SKY, 1, 1), 2);
    }

    /** Each letter is one token, so the source record of every token is known. */
    @ParameterizedTest
    @CsvSource({"7, 5, 30", "65, 64, 12", "33, 400, 3000"})
    void shouldNameTheRecordsOfEveryBlock(int block, int blocksPerShard, int maxLetters) throws IOException {
        Random random = new Random(block);
        List<ProvenanceFile.Source> ofToken = new ArrayList<>();
        for (String file : List.of("a.jsonl", "b.jsonl")) {
            StringBuilder lines = new StringBuilder();
            for (int line = 1; line <= 12_000 / maxLetters; line++) {
                int letters = random.nextInt(maxLetters);
                boolean unusable = random.nextInt(50) == 0;
                lines.append(
                        unusable
                                ? (line % 2 == 0 ? "" : "{\"text\": null}")
                                : "{\"text\": \"" + "x".repeat(letters) + "\"}");
                lines.append('\n');
                ofToken.addAll(Collections.nCopies(unusable ? 0 : letters + 1, new ProvenanceFile.Source(file, line)));
            }
            Files.writeString(in.resolve(file), lines);
        }

        ShardIndex index =
                PackRun.run(spec("out", block, blocksPerShard), p -> {}).index();

        int token = 0;
        long shardBytes = 0;
        long sourceBytes = 0;
        for (ShardIndex.Shard shard : index.shards()) {
            Path file = folder.resolve("out").resolve(shard.file());
            try (ShardFile mapped = ShardFile.open(file, block)) {
                for (int b = 0; b < mapped.blocks() && token < ofToken.size(); b++, token += block) {
                    List<ProvenanceFile.Source> expected =
                            ofToken.subList(token, Math.min(token + block, ofToken.size()));
                    assertThat(ProvenanceFile.sources(mapped, b))
                            .isEqualTo(expected.stream().distinct().toList());
                }
            }
            shardBytes += Files.size(file);
            sourceBytes += Files.size(file.resolveSibling(shard.file().replace(".bin", ".sources")));
        }
        assertThat(token).isGreaterThanOrEqualTo(ofToken.size());
        // Provenance files must stay under 2% of the shard size, except for the first case's 94-byte shards, where
        // gzip's overhead dominates.
        assertThat(sourceBytes).isLessThan(block == 7 ? shardBytes * 2 : shardBytes / 50);
    }

    private PackSpec spec(String out, int block, int blocksPerShard) {
        return new PackSpec(
                List.of(in),
                tokenizer,
                folder.resolve(out),
                block,
                blocksPerShard,
                new PackRules.Corrected(FieldRule.TEXT),
                2);
    }

    private void rows(String name, String... texts) throws IOException {
        StringBuilder rows = new StringBuilder();
        for (String text : texts) {
            rows.append(JSON.createObjectNode().put("text", text)).append('\n');
        }
        Files.writeString(in.resolve(name), rows);
    }

    private int[] ids(String out, int block) throws IOException {
        List<Integer> all = new ArrayList<>();
        for (ShardIndex.Shard shard : ShardIndex.read(folder.resolve(out)).shards()) {
            try (ShardFile mapped = ShardFile.open(folder.resolve(out).resolve(shard.file()), block)) {
                int[] ids = new int[block];
                for (long b = 0; b < mapped.blocks(); b++) {
                    mapped.read(b, ids, 0);
                    for (int id : ids) {
                        all.add(id);
                    }
                }
            }
        }
        return all.stream().mapToInt(i -> i).toArray();
    }

    private Map<String, String> contents(String out) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.list(folder.resolve(out))) {
            for (Path file : (Iterable<Path>) files.filter(Files::isRegularFile)::iterator) {
                contents.put(file.getFileName().toString(), FileDigest.sha256(file));
            }
        }
        return contents;
    }
}
