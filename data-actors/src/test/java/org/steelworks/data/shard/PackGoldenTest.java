package org.steelworks.data.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.pack.PackReport;
import org.steelworks.data.pack.PackRules;
import org.steelworks.data.pack.PackRun;
import org.steelworks.data.pack.PackSpec;
import org.steelworks.data.pack.SourceSet;
import org.steelworks.text.Goldens;

/** Tests token packing and shard reading against shards written by Steel-LLM. */
@Tag("goldens")
class PackGoldenTest {
    private static final String GOLDEN_DIR = "data/step3/open/";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "chat_p1",
                "chat_p3",
                "starcode_p1",
                "wanjuan_p1",
                "wanjuan_badrow_p1",
                "sky_missing_key_p1",
                "sky_bigchunk_p1"
            })
    void shouldWriteTheSameBytesAsSteelLlm(String name) throws IOException {
        JsonNode golden = Goldens.json(GOLDEN_DIR + name + ".json");

        PackReport report = PackRun.run(spec(golden, 2), p -> {});

        List<String> expected = new ArrayList<>();
        for (JsonNode bin : golden.path("bins")) {
            String file = bin.path("file").textValue();
            expected.add(file);
            assertThat(folder.resolve("out").resolve(file))
                    .hasSameBinaryContentAs(Goldens.path(GOLDEN_DIR + name + "/" + file));
            assertThat(FileDigest.steelLlmSortKey(folder.resolve("out").resolve(file)))
                    .isEqualTo(bin.path("md5").textValue());
        }
        assertThat(report.index().shards()).extracting(ShardIndex.Shard::file).isEqualTo(expected);
        try (Stream<Path> files = Files.list(folder.resolve("out"))) {
            assertThat(files.filter(f -> f.toString().endsWith(".bin"))).hasSize(expected.size());
        }
    }

    @Test
    void shouldReportTheRowsThatSteelLlmLoses() throws IOException {
        PackReport report = PackRun.run(spec(Goldens.json(GOLDEN_DIR + "wanjuan_badrow_p1.json"), 1), p -> {});
        assertThat(report.firstRejects())
                .anyMatch(r -> r.line() == 6 && r.reason().contains("neither 'content' nor"));
        assertThat(report.firstRejects()).anyMatch(r -> r.reason().contains("1 accepted rows before it"));
    }

    @Test
    void shouldReadSteelLlmsBlocks() throws IOException {
        JsonNode golden = Goldens.json(GOLDEN_DIR + "chat_p1.json");
        for (JsonNode bin : golden.path("bins")) {
            Path file = Goldens.path(GOLDEN_DIR + "chat_p1/" + bin.path("file").textValue());
            try (ShardFile shard = ShardFile.open(file, 65)) {
                for (int b = 0; b < bin.path("blocks").size(); b++) {
                    int[] ids = new int[65];
                    shard.read(b, ids, 0);
                    JsonNode block = bin.path("blocks").get(b);
                    if (block.isNull()) {
                        assertThat(ids).containsOnly(151_643);
                    } else {
                        assertThat(ids).isEqualTo(Goldens.ints(block));
                    }
                }
            }
        }
    }

    private PackSpec spec(JsonNode golden, int parallelism) throws IOException {
        List<Path> inputs = new ArrayList<>();
        for (JsonNode file : golden.path("file_order_after_shuffle")) {
            inputs.add(Goldens.path(GOLDEN_DIR + "src/" + file.textValue()));
        }
        return new PackSpec(
                inputs,
                Goldens.path("tokenizer"),
                folder.resolve("out"),
                golden.path("block_size").asInt() + 1,
                golden.path("blocks_in_a_chunck").asInt(),
                new PackRules.Original(
                        SourceSet.of(golden.path("set_name").textValue()),
                        golden.path("process_num").asInt(),
                        golden.path("cache_lines_num").asInt()),
                parallelism);
    }
}
