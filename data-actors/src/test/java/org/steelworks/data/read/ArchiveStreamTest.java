package org.steelworks.data.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.data.read.RecordSources.problems;
import static org.steelworks.data.read.RecordSources.readAll;
import static org.steelworks.data.read.RecordSources.resource;
import static org.steelworks.data.read.RecordSources.texts;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;

/** Tests reading JSONL files from tar archives. The fixtures were written by Python's tarfile. */
class ArchiveStreamTest {
    @TempDir
    Path folder;

    private static List<RawLine> read(Path archive) throws IOException {
        return readAll(archive, Container.ARCHIVE, ReadingRules.CORRECTED);
    }

    private static byte[] gunzip(Path archive) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(archive))) {
            return in.readAllBytes();
        }
    }

    private Path gzip(byte[] tar) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(tar);
        }
        return Files.write(folder.resolve("made.jsonl.tar.gz"), bytes.toByteArray());
    }

    @Test
    void shouldReadTheLinesOfAllJsonlFiles() throws IOException {
        List<String> expected = new ArrayList<>(List.of("{\"a\":1}", "{\"a\":2}", "{\"a\":3}"));
        expected.addAll(Collections.nCopies(200, "{\"a\":4}"));

        List<RawLine> read = read(resource("pax.jsonl.tar.gz"));

        assertThat(texts(read)).isEqualTo(expected);
        assertThat(read.get(202).number()).isEqualTo(203);
        assertThat(texts(read(resource("gnu.jsonl.tar.gz")))).containsExactly("{\"a\":3}", "{\"a\":4}");
    }

    @Test
    void shouldReadEntrySizeFromExtendedHeader() throws IOException {
        assertThat(texts(read(resource("size.jsonl.tar.gz"))))
                .containsExactly("{\"a\":5}", "{\"a\":6}", "{\"b\":5}", "{\"b\":6}");
    }

    @Test
    void shouldReportArchiveWithoutRecords() throws IOException {
        assertThat(problems(read(resource("none.jsonl.tar.gz"))))
                .containsExactly("the archive holds no file that ends in .jsonl");
        assertThat(problems(
                        read(gzip("{\"content\":\"no archive\"}\n".repeat(100).getBytes(UTF_8)))))
                .containsExactly(
                        "this is not a tar archive, or it is damaged: an entry's header is invalid; the rest was not "
                                + "read");
    }

    @Test
    void shouldKeepTheLinesBeforeTheEndOfATruncatedArchive() throws IOException {
        byte[] tar = gunzip(resource("pax.jsonl.tar.gz"));
        int truncateAt = 0;
        for (int i = 0; i < tar.length; i++) {
            truncateAt = tar[i] == '4' ? i : truncateAt;
        }

        List<RawLine> read = read(gzip(Arrays.copyOf(tar, truncateAt)));

        assertThat(problems(read)).containsExactly("the archive ends in the middle of an entry; the rest was not read");
        assertThat(read.size()).isBetween(200, 204);
        assertThat(texts(read).get(0)).isEqualTo("{\"a\":1}");
    }

    @Test
    void shouldSurviveAnyFlippedByte() throws IOException {
        byte[] tar = gunzip(resource("gnu.jsonl.tar.gz"));
        for (int i = 0; i < tar.length; i += 3) {
            byte[] damaged = tar.clone();
            damaged[i] ^= 0x5A;
            assertThat(read(gzip(damaged))).as("byte %d", i).hasSizeLessThan(10);
        }
    }

    @Test
    void shouldReportAnArchiveThatEndsInOrBetweenHeaders() throws IOException {
        // The archive starts with an extended header, whose content fills one block.
        byte[] tar = gunzip(resource("size.jsonl.tar.gz"));
        for (int length : new int[] {100, 1024, 1100}) {
            assertThat(problems(read(gzip(Arrays.copyOf(tar, length)))))
                    .containsExactly("the archive ends in the middle of an entry; the rest was not read");
        }
    }

    @Test
    void shouldReportAWrongChecksum() throws IOException {
        byte[] tar = gunzip(resource("size.jsonl.tar.gz"));
        tar[1024] ^= 1;

        assertThat(problems(read(gzip(tar)))).singleElement().asString().contains("header is invalid");
    }

    /** GNU tar wrote this fixture. Its first file is a hole of 64 GiB. */
    @Test
    void shouldSkipALargeSparseFile() throws IOException {
        assertThat(texts(read(resource("sparse.jsonl.tar.gz")))).containsExactly("{\"z\":1}");
    }
}
