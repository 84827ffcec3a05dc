package org.steelworks.data.shard.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawLine;

/** Mutates the headers and rows of token files. Each must be read or refused, in little memory. */
@ExtendWith(SeedExtension.class)
class WrongTokenFileTest {
    private static final long MAX_MEMORY = 16L << 20;
    private static final int INPUTS = 300;

    @ParameterizedTest
    @CsvSource({
        "numpy-columns.npy, NUMPY",
        "numpy-version2.npy, NUMPY",
        "llmc-gpt-2.bin, LLM_C",
        "megatron-sentences.idx, MEGATRON"
    })
    void shouldReadOrRefuseAnyHeader(String name, TokenFormat format, @TempDir Path folder, Random random)
            throws Exception {
        Path bin = Files.write(folder.resolve("megatron-sentences.bin"), resource("megatron-sentences.bin"));
        TokenFile file =
                new TokenFile(format == TokenFormat.MEGATRON ? bin : folder.resolve(name), format, Optional.empty());

        new MalformedInputs(List.of(resource(name)), InvalidTokens.class, MAX_MEMORY, input -> {
                    Files.write(folder.resolve(name), input);
                    TokenArray array = TokenArray.open(file, Optional.empty());
                    assertThat(array.byteAt(array.count())).isEqualTo(Files.size(file.path()));
                    assertThat(IntStream.of(array.read(0, (int) array.count(), 300)))
                            .allMatch(id -> id >= 0 && id < 300);
                })
                .run(INPUTS, random);
    }

    @Test
    void shouldReadOrRefuseAnyRow(Random random) throws Exception {
        TokenColumn column = new TokenColumn("input_ids", Container.LINES, false);
        byte[] sample = "{\"input_ids\": \"[[1, 2]]\", \"attention_mask\": [1, false], \"labels\": [-100, [2]]}"
                .getBytes(StandardCharsets.UTF_8);

        new MalformedInputs(List.of(sample), MalformedRecord.class, MAX_MEMORY, input -> {
                    TokenColumn.Row row = column.parse(new RawLine(1, 0, input, "", false));
                    assertThat(row.ids() == null || row.mask() == null || row.ids().length == row.mask().length)
                            .isTrue();
                })
                .run(INPUTS, random);
    }

    private byte[] resource(String name) throws IOException {
        try (InputStream content = getClass().getResourceAsStream("/tokens/" + name)) {
            return content.readAllBytes();
        }
    }
}
