package org.steelworks.data.pack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.foreign.IdType;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.text.tokens.TinyTokenizer;

/** Writes token files into a temporary folder, packs them with the tiny tokenizer, and reads the shards. */
abstract class TokenPackingFixture {
    static final int END = TinyTokenizer.EOS;
    static final int PAD = TinyTokenizer.PAD;

    @TempDir
    Path folder;

    Path tokenizer;
    Path in;
    Path out;
    int block = 4;
    int blocksPerShard = 1;
    Optional<IdType> type = Optional.empty();
    Optional<String> endToken = Optional.empty();
    boolean addsBos = true;
    DocumentPart part = DocumentPart.ALL;
    CorpusOptions options = CorpusOptions.DEFAULT;
    PackRules rules = new PackRules.Corrected(FieldRule.TEXT);

    @BeforeEach
    void setUp() throws IOException {
        tokenizer = TinyTokenizer.write(folder.resolve("tok"));
        in = Files.createDirectory(folder.resolve("in"));
        out = folder.resolve("out");
    }

    void assertRefused(Path file, String... causes) throws IOException {
        assertThatThrownBy(() -> pack(file)).isInstanceOf(InvalidTokens.class).hasMessageContainingAll(causes);
        assertThat(Files.exists(out) ? Disk.list(out) : List.of()).isEmpty();
    }

    PackSpec spec(Path... inputs) {
        return new PackSpec(
                List.of(inputs),
                tokenizer,
                out,
                block,
                blocksPerShard,
                rules,
                2,
                OptionalInt.empty(),
                options,
                type,
                endToken,
                part,
                addsBos);
    }

    PackReport pack(Path... inputs) throws IOException {
        return PackRun.run(spec(inputs), progress -> {});
    }

    /** Copies a resource, and the index of a Megatron file with it. */
    Path copy(String resource, String name) throws IOException {
        if (resource.startsWith("megatron") && resource.endsWith(".bin")) {
            copy(resource.replace(".bin", ".idx"), name.replace(".bin", ".idx"));
        }
        try (InputStream content = getClass().getResourceAsStream("/tokens/" + resource)) {
            return Files.write(in.resolve(name), content.readAllBytes());
        }
    }

    Path write(String name, String text) throws IOException {
        return Files.writeString(in.resolve(name), text);
    }

    /** Writes an array of int32 in version 1 of NumPy's format. It has one dimension unless a shape is given. */
    Path writeArray(String name, int[] ids, int... shape) throws IOException {
        String sizes = shape.length == 0 ? ids.length + "," : shape[0] + ", " + shape[1];
        String header = "%-117s\n".formatted("{'descr': '<i4', 'fortran_order': False, 'shape': (" + sizes + "), }");
        ByteBuffer bytes = ByteBuffer.allocate(128 + 4 * ids.length).order(ByteOrder.LITTLE_ENDIAN);
        bytes.put("\u0093NUMPY\1\0".getBytes(StandardCharsets.ISO_8859_1)).putShort((short) header.length());
        bytes.put(header.getBytes(StandardCharsets.US_ASCII)).asIntBuffer().put(ids);
        Files.createDirectories(in.resolve(name).getParent());
        return Files.write(in.resolve(name), bytes.array());
    }

    Path writeMegatron(List<int[]> documents) throws IOException {
        writeIndex(documents);
        return writeIds("a.bin", joined(documents));
    }

    Path writeRows(List<int[]> rows) throws IOException {
        return write(
                "a.jsonl",
                rows.stream()
                        .map(ids -> "{\"input_ids\": " + Arrays.toString(ids) + "}\n")
                        .collect(Collectors.joining()));
    }

    /** Invented sentences of different lengths, with one id for each byte, between the given ids. */
    static List<int[]> sentences(int count, int[] before, int... after) {
        List<String> words = List.of("the", "mill", "ground", "rye", "while", "a", "river", "turned", "its", "wheel");
        Random random = new Random(1);
        return IntStream.range(0, count)
                .mapToObj(i -> random.ints(5 + random.nextInt(20), 0, words.size())
                        .mapToObj(words::get)
                        .collect(Collectors.joining(" ", "", ".")))
                .map(text -> joined(List.of(before, text.chars().toArray(), after)))
                .toList();
    }

    /** Sentences that end with the end token. */
    static List<int[]> sentences(int count) {
        return sentences(count, new int[0], END);
    }

    static int[] joined(List<int[]> rows) {
        return rows.stream().flatMapToInt(IntStream::of).toArray();
    }

    static List<String> warnings(PackReport report) {
        return report.notes().stream()
                .filter(note -> note.startsWith("warning"))
                .toList();
    }

    Path writeIds(String name, int[] ids) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(2 * ids.length).order(ByteOrder.LITTLE_ENDIAN);
        IntStream.of(ids).forEach(id -> bytes.putShort((short) id));
        return Files.write(in.resolve(name), bytes.array());
    }

    void writeIndex(List<int[]> documents) throws IOException {
        int count = documents.size();
        ByteBuffer bytes = ByteBuffer.allocate(42 + 20 * count).order(ByteOrder.LITTLE_ENDIAN);
        bytes.put("MMIDIDX\0\0".getBytes(StandardCharsets.US_ASCII)).putLong(1).put((byte) 8);
        bytes.putLong(count).putLong(count + 1L);
        documents.forEach(document -> bytes.putInt(document.length));
        long position = 0;
        for (int[] document : documents) {
            bytes.putLong(position);
            position += 2L * document.length;
        }
        IntStream.rangeClosed(0, count).forEach(bytes::putLong);
        Files.write(in.resolve("a.idx"), bytes.array());
    }

    /** The ids of the shards, without padding. */
    int[] ids() throws IOException {
        IntStream.Builder ids = IntStream.builder();
        for (ShardIndex.Shard shard : ShardIndex.read(out).shards()) {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(out.resolve(shard.file())))
                    .order(ByteOrder.LITTLE_ENDIAN);
            for (int i = 0; i < shard.tokens(); i++) {
                ids.add(bytes.getShort(ShardHeader.BYTES + 2 * i));
            }
        }
        return ids.build().toArray();
    }
}
