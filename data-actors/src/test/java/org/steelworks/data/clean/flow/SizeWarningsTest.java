package org.steelworks.data.clean.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.dedup.JaccardDeduplicator;
import org.steelworks.data.read.format.RawFormat;

class SizeWarningsTest {
    private static final long GIB = 1L << 30;

    @TempDir
    Path temp;

    /** The plan for a sparse file of 4 GiB. */
    private PreparePlan plan(String name, Operator... operators) throws IOException {
        Path file = temp.resolve(name);
        try (OutputStream plain = Files.newOutputStream(file);
                OutputStream out = name.endsWith(".gz") ? new GZIPOutputStream(plain) : plain) {
            out.write("{\"text\": \"words\"}\n".repeat(100_000).getBytes(StandardCharsets.UTF_8));
        }
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(4 * GIB);
        }
        InputSet set =
                new InputSet("texts", List.of(file), RawFormat.JSONL, new OperatorRecipe("r", List.of(operators)), "1");
        return PreparePlan.of(PrepareSpec.of(List.of(set), temp.resolve("out"), 1));
    }

    @Test
    void shouldWarnIfRemainingOutputAndSignaturesExceedFreeSpace() throws IOException {
        PreparePlan plain = plan("a.jsonl");
        PreparePlan withDedup = plan("b.jsonl", new JaccardDeduplicator(0.75));

        assertThat(SizeWarnings.of(plain, plain.units(), 6 * GIB)).isEmpty();
        assertThat(SizeWarnings.of(withDedup, withDedup.units(), 6 * GIB))
                .singleElement()
                .asString()
                .contains(temp.resolve("out").toString(), "about 10.74 GB", "6.44 GB is free");
        assertThat(SizeWarnings.of(withDedup, withDedup.units().subList(128, 256), 6 * GIB))
                .isEmpty();
    }

    @Test
    void shouldWarnOfAHugeCompressedFileUntilItIsDone() throws IOException {
        PreparePlan plan = plan("a.jsonl.gz");

        assertThat(SizeWarnings.of(plan, plan.units(), 100 * GIB))
                .singleElement()
                .asString()
                .contains("a.jsonl.gz (4.29 GB) cannot be split");
        assertThat(SizeWarnings.of(plan, List.of(), 0)).isEmpty();
    }
}
