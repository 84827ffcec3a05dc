package org.steelworks.data.pack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.shard.foreign.IdType;

/** A folder gives its corpus, and none of the files that other tools leave beside it. */
class TokenFoldersTest extends TokenPackingFixture {
    private static final List<int[]> DOCUMENTS = sentences(200);
    private static final int[] IDS = joined(DOCUMENTS);

    @BeforeEach
    void useOneShard() {
        block = 500;
        blocksPerShard = PackSpec.AUTO_SIZE;
    }

    /** The arrays hold text, so only their names or their folder show what they are. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "a/cache/GPTDataset_indices/0123456789abcdef0123456789abcdef-GPTDataset-train-sample_index.npy",
                "maps/a_train_0_indexmap_90ns_128sl_1234s_doc_idx.npy",
                "more/labels.npy",
                "anything.npy"
            })
    void shouldSkipWhatARunOfMegatronLeaves(String name) throws IOException {
        writeMegatron(DOCUMENTS);
        writeArray(name, IDS);
        Files.createDirectories(in.resolve("a/cache"));
        write("a/cache/0123456789abcdef0123456789abcdef-GPTDataset-train-description.txt", "{\n\"class\": 1\n}");
        write("gpt2-merges.txt", "#version: 0.2\nh e\n");

        PackReport report = pack(in);

        assertThat(ids()).isEqualTo(IDS);
        assertThat(String.join("\n", report.notes())).contains(name + " was skipped", "description.txt was skipped");
    }

    @Test
    void shouldNotTakeASampleOrderForTheTrainSplit() throws IOException {
        writeArray("test_document.npy", IDS);
        writeArray("document_train_0_indexmap_90ns_128sl_1234s_doc_idx.npy", shuffled(90, 1));

        pack(in);

        assertThat(ids()).isEqualTo(IDS);
    }

    @Test
    void shouldReadAFolderOfDatatroveWithoutAType() throws IOException {
        for (String name : List.of("00000_00000_shuffled.ds", "00001_00000_shuffled.ds")) {
            writeIds(name, IDS);
            write(name + ".metadata", "tok/tokenizer.json|2\n" + IDS.length + "\n15 kT");
            Files.write(in.resolve(name + ".index"), new byte[8 * DOCUMENTS.size()]);
        }
        Files.write(in.resolve("00001_00000_shuffled.ds.loss"), new byte[IDS.length]);

        PackReport report = pack(in);

        assertThat(ids()).isEqualTo(joined(List.of(IDS, IDS)));
        assertThat(warnings(report)).singleElement().asString().contains("shuffled.ds.loss may exclude tokens");

        out = folder.resolve("truncated");
        writeIds("00001_00000_shuffled.ds", Arrays.copyOf(IDS, 100));
        assertRefused(in, "ends at byte 200", "shuffled.ds.metadata promises " + IDS.length + " tokens");
    }

    static Stream<Arguments> otherArrays() {
        int[] tokenTypes = IntStream.range(0, 9000).map(i -> i / 30 % 3 * 2 % 3).toArray();
        return Stream.of(
                Arguments.of(
                        "a mask", IntStream.range(0, 9000).map(i -> i % 7 / 4).toArray()),
                Arguments.of("a mask", new int[300_000]),
                Arguments.of("a mask", tokenTypes),
                Arguments.of(
                        "labels",
                        IntStream.of(IDS).map(id -> id == ' ' ? -100 : id).toArray()),
                Arguments.of(
                        "positions", IntStream.range(0, 9000).map(i -> i % 128).toArray()),
                Arguments.of("sorted", IntStream.range(0, 80).map(i -> 3 * i).toArray()),
                Arguments.of("a permutation", shuffled(90, 1)),
                Arguments.of("a permutation", shuffled(60, 3)),
                Arguments.of("a permutation", shuffled(300_000, 1)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("otherArrays")
    void shouldSkipOrRefuseAnArrayThatCannotBeText(String content, int[] values) throws IOException {
        Path other = writeArray("b.npy", values);
        write("README.md", "Tokens of the mill's letters.");
        assertRefused(other, "b.npy: it holds " + content);
        assertRefused(in, "b.npy: it holds " + content);

        writeArray("a.npy", IDS);
        assertThat(pack(in).notes()).anyMatch(note -> note.contains("b.npy was skipped: it holds " + content));
        assertThat(ids()).isEqualTo(IDS);
    }

    @Test
    void shouldSkipPairsAndLengths() throws IOException {
        writeArray("a.npy", IDS);
        writeArray("b.npy", Arrays.copyOf(IDS, 100), 50, 2);
        writeArray("c.npy", DOCUMENTS.stream().mapToInt(ids -> ids.length).toArray());

        pack(in);

        assertThat(ids()).isEqualTo(IDS);
    }

    /** OLMo writes one byte for each Boolean, and no header. The odd size fits no wider type. */
    @ParameterizedTest
    @CsvSource({"label_mask.npy, 1", "b.npy, 1", "attention_mask.npy, 0"})
    void shouldSkipAMaskWithoutAHeader(String name, int warnings) throws IOException {
        writeIds("input_ids.npy", IDS);
        byte[] mask = new byte[1001];
        Arrays.fill(mask, 301, 700, (byte) 1);
        Files.write(in.resolve(name), mask);
        type = Optional.of(IdType.UINT16);

        PackReport report = pack(in);

        assertThat(ids()).isEqualTo(IDS);
        assertThat(warnings(report)).hasSize(warnings).allMatch(note -> note.contains(name + " may exclude tokens"));
    }

    /** Class numbers decode to control characters. Random ids decode to words, of which none is frequent. */
    @ParameterizedTest
    @CsvSource({"0, 10", "262, 1262"})
    void shouldObjectToNumbersThatDecodeToNoText(int from, int to) throws IOException {
        ObjectNode vocabulary =
                (ObjectNode) JSON.readTree(tokenizer.resolve("vocab.json").toFile());
        vocabulary.put("<|endoftext|>", PAD).put("<|im_start|>", PAD + 1).put("<|im_end|>", END);
        IntStream.range(262, 1262).forEach(id -> vocabulary.put("word" + Integer.toString(id, 36), id));
        JSON.writeValue(tokenizer.resolve("vocab.json").toFile(), vocabulary);
        Path other = writeArray("b.npy", new Random(1).ints(4000, from, to).toArray());
        Path text = writeArray("a.npy", IDS);
        assertRefused(in, "b.npy does not decode to text, unlike", "a.npy", "--in");

        assertThat(warnings(pack(text, other))).singleElement().asString().contains("b.npy does not decode to text");
    }

    static Stream<Arguments> unusualTexts() {
        Random random = new Random(1);
        return Stream.of(
                corpus("code", i -> "def f%d(x):\n%sreturn x + %d\n".formatted(i, " ".repeat(40), i)),
                corpus("numbers", i -> Integer.toString(1000 + i * i)),
                corpus("digits", i -> Long.toString(random.nextLong() >>> (1 + random.nextInt(30)))),
                corpus("bits", i -> Integer.toBinaryString(i)),
                corpus("a template", i -> "Dear miller, the rye has arrived."),
                corpus("an alphabet", i -> "abcdefghijklmnopqrstuvwxyz"),
                corpus("Chinese", i -> "磨坊今天磨了" + i + "袋黑麦。"));
    }

    private static Arguments corpus(String name, IntFunction<String> document) {
        IntStream.Builder ids = IntStream.builder();
        for (int i = 0; i < 800; i++) {
            for (byte b : document.apply(i).getBytes(StandardCharsets.UTF_8)) {
                ids.add(b & 0xFF);
            }
            ids.add(END);
        }
        return Arguments.of(name, ids.build().toArray());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("unusualTexts")
    void shouldAcceptUnusualText(String name, int[] values) throws IOException {
        writeArray("a.npy", IDS);
        writeArray("b.npy", values);

        PackReport report = pack(in);

        assertThat(ids()).as(name).isEqualTo(joined(List.of(IDS, values)));
        assertThat(warnings(report)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "a.bin, --token-type uint16",
        "a.npy, the token files",
        "corpus, --token-type uint16",
        "a.tokens, --token-type uint16",
        "a.npz, extract",
        "a.bin.gz, extract"
    })
    void shouldRefuseNotesThatDisplaceTokens(String name, String advice) throws IOException {
        Path notes = write("notes.txt", "The mill's letters, tokenized in May.");
        Path tokens = name.contains(".np") ? writeArray(name, IDS) : writeIds(name, IDS);
        byte[] bytes = Files.readAllBytes(tokens);
        if (name.endsWith(".npz")) {
            try (ZipOutputStream archive = new ZipOutputStream(Files.newOutputStream(tokens))) {
                archive.putNextEntry(new ZipEntry("ids.npy"));
                archive.write(bytes);
            }
        } else if (name.endsWith(".gz")) {
            writeCompressed(tokens, bytes);
        }

        assertRefused(in, "only " + notes + " would be packed", tokens.toString(), advice);
        assertThat(pack(notes).documents()).isOne();
    }

    @Test
    void shouldRefuseASmallArrayBesideTokensOfAnUnknownName() throws IOException {
        writeArray("example.npy", DOCUMENTS.get(0));
        writeIds("corpus.u16", IDS);

        assertRefused(in, "example.npy would be packed", "corpus.u16");
    }

    @Test
    void shouldAcceptACompressedTemplateBesideItsTokens() throws IOException {
        String text = "Dear miller, the rye has arrived.\n".repeat(3000);
        writeIds("a.bin", text.chars().toArray());
        writeCompressed(in.resolve("a.txt.gz"), text.getBytes(StandardCharsets.UTF_8));

        assertThat(pack(in).notes()).anyMatch(note -> note.contains("a.bin was skipped"));
    }

    @Test
    void shouldAcceptASmallTextBesideLargeFilesThatAreNoTrainingTokens() throws IOException {
        write("train.txt", "ab");
        writeIds("val.bin", IDS);
        writeArray("order.npy", shuffled(200, 20));
        byte[] weights = new byte[100_000];
        new Random(1).nextBytes(weights);
        Files.write(in.resolve("model.bin"), weights);

        pack(in);

        assertThat(ids()).containsExactly('a', 'b', END);
    }

    private static void writeCompressed(Path file, byte[] bytes) throws IOException {
        try (OutputStream compressed = new GZIPOutputStream(Files.newOutputStream(file))) {
            compressed.write(bytes);
        }
    }

    private static int[] shuffled(int count, int epochs) {
        List<Integer> order = new ArrayList<>(
                IntStream.range(0, count * epochs).mapToObj(i -> i % count).toList());
        Collections.shuffle(order, new Random(1));
        return order.stream().mapToInt(i -> i).toArray();
    }
}
