package org.steelworks.data.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.data.read.RecordSources.problems;
import static org.steelworks.data.read.RecordSources.readAll;
import static org.steelworks.data.read.RecordSources.texts;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.commons.compress.compressors.CompressorStreamFactory;
import org.apache.commons.compress.compressors.gzip.GzipCompressorOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.text.encoding.Encoding;

/** Tests recovery from corruption in multi-member compressed files, including web crawls. */
class DamagedMembersTest {
    private static final List<String> LINES = IntStream.range(0, 5)
            .mapToObj(i -> "{\"text\": \"Ingot " + i + "\"}")
            .toList();

    @TempDir
    Path folder;

    private static byte[] compress(String codec, String text) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new CompressorStreamFactory()
                .createCompressorOutputStream(codec.replace("bz2", "bzip2").replace("zst", "zstd"), bytes)) {
            out.write(text.getBytes(UTF_8));
        }
        return bytes.toByteArray();
    }

    private static List<byte[]> members(String codec, List<String> texts, String suffix) throws IOException {
        List<byte[]> members = new ArrayList<>();
        for (String text : texts) {
            members.add(compress(codec, text + suffix));
        }
        return members;
    }

    private List<RawLine> read(String name, List<byte[]> parts) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        parts.forEach(bytes::writeBytes);
        Path file = Files.write(folder.resolve(name), bytes.toByteArray());
        Container container = Container.of(name, file, RawFormat.AUTO, Encoding.UTF_8, ReadingRules.CORRECTED);
        return readAll(file, container, ReadingRules.CORRECTED);
    }

    private static List<String> validTexts(List<RawLine> records) {
        return texts(records.stream().filter(line -> line.problem().isEmpty()).toList());
    }

    private static String warcRecord(String type, String contentType, String body) {
        return "WARC/1.0\r\nWARC-Type: " + type + "\r\nWARC-Target-URI: http://forge.example/\r\nContent-Type: "
                + contentType + "\r\nContent-Length: " + body.getBytes(UTF_8).length + "\r\n\r\n" + body + "\r\n\r\n";
    }

    @Test
    void shouldLoseOnlyTheDamagedGzipMemberWhereverItIsDamaged() throws IOException {
        int length = compress("gz", LINES.get(2) + "\n").length;
        // Skip header bytes 3 to 9 (flags, modification time and OS), which no checksum covers.
        for (int offset : IntStream.range(0, length).filter(i -> i < 3 || i > 9).toArray()) {
            List<byte[]> members = members("gz", LINES, "\n");
            members.get(2)[offset] ^= 0x55;

            List<RawLine> read = read("a.jsonl.gz", members);

            assertThat(validTexts(read))
                    .as("byte %d", offset)
                    .containsExactly(LINES.get(0), LINES.get(1), LINES.get(3), LINES.get(4));
            assertThat(problems(read)).singleElement().asString().contains("is damaged", "reading continued at byte");
            assertThat(read.get(2).laterRecordsLost())
                    .as("pack refuses such a file")
                    .isTrue();
        }
    }

    @Test
    void shouldNotRecoverIfLinesSpanGzipMembers() throws IOException {
        List<byte[]> members = members("gz", List.of("one\ntw", "o\nthr", "ee\n"), "");
        members.get(1)[0] = 1;

        List<RawLine> read = read("a.jsonl.gz", members);

        assertThat(validTexts(read)).containsExactly("one");
        assertThat(problems(read)).singleElement().asString().endsWith("the rest was not read");
    }

    @ParameterizedTest
    @ValueSource(strings = {"gz", "bz2", "xz", "zst"})
    void shouldKeepTheElementsOfAnArrayBeforeADamagedMember(String codec) throws IOException {
        List<byte[]> members = members(codec, List.of("[" + LINES.get(0) + ",", LINES.get(1) + "]"), "\n");
        members.get(1)[0] ^= 0x55;

        List<RawLine> read = read("a.json." + codec, members);

        assertThat(validTexts(read)).containsExactly(LINES.get(0));
        assertThat(problems(read)).singleElement().asString().contains("the compressed data is damaged");
    }

    @Test
    void shouldReadLargeMembersWithNamesAndPadding() throws IOException {
        byte[] content = new byte[3 << 20];
        new Random(1).nextBytes(content);
        GzipParameters gzipParameters = new GzipParameters();
        gzipParameters.setFileName("a");
        gzipParameters.setComment("b");
        gzipParameters.setHeaderCRC(true);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GzipCompressorOutputStream(bytes, gzipParameters)) {
            out.write(content);
        }

        try (RecoverableGzipStream in =
                new RecoverableGzipStream(new ByteArrayInputStream(Arrays.copyOf(bytes.toByteArray(), 4 << 20)))) {
            assertThat(in.readAllBytes()).isEqualTo(content);
        }
    }

    @Test
    void shouldReadTextAndHtmlRecordsFromWarc() throws IOException {
        String textWithWarcHeader = "铁匠 wrote:\r\n\r\nWARC/1.0\r\nis a format.";
        List<String> records = List.of(
                warcRecord("warcinfo", "application/warc-fields", "software: tongs"),
                warcRecord("conversion", "text/plain", textWithWarcHeader),
                warcRecord("request", "application/http", "GET / HTTP/1.1\r\n\r\n"),
                warcRecord(
                        "response",
                        "application/http; msgtype=response",
                        "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nTransfer-Encoding: chunked\r\n\r\n"
                                + "c\r\n<nav>a</nav>\r\n7\r\n<p>Coal\r\n0\r\n\r\n"));

        assertThat(texts(read("a.warc.wet.gz", members("gz", records, ""))))
                .containsExactly(textWithWarcHeader, "Coal");
        assertThat(texts(read("unnamed", List.of(String.join("", records).getBytes(UTF_8)))))
                .containsExactly(textWithWarcHeader, "Coal");
        assertThat(problems(read("a.warc.gz", members("gz", records.subList(0, 1), ""))))
                .singleElement()
                .asString()
                .contains("no pages or texts");
    }

    @Test
    void shouldReadACrawledPageWithoutContentLength() throws IOException {
        String response = "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nConnection: close\r\n\r\n<p>Coal";

        assertThat(validTexts(read(
                        "a.warc.gz", List.of(compress("gz", warcRecord("response", "application/http", response))))))
                .containsExactly("Coal");
    }

    private List<RawLine> readWarcResponse(String header, byte[] body) throws IOException {
        String response = "HTTP/1.1 200 OK\r\n" + header + "\r\n\r\n";
        String warcRecord = warcRecord("response", "application/http", response + "#".repeat(body.length));
        return read(
                "a.warc",
                List.of(
                        warcRecord.substring(0, warcRecord.indexOf('#')).getBytes(UTF_8),
                        body,
                        "\r\n\r\n".getBytes(UTF_8)));
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldReadDeflatedPagesAndReportTruncatedOnes() throws IOException {
        byte[] zlib = compress("deflate", "<p>Coal");
        byte[] raw = Arrays.copyOfRange(zlib, 2, zlib.length - 4);

        for (byte[] body : List.of(zlib, raw)) {
            assertThat(validTexts(readWarcResponse("Content-Encoding: deflate", body)))
                    .containsExactly("Coal");
            assertThat(problems(readWarcResponse("Content-Encoding: Deflate", Arrays.copyOf(body, 5))))
                    .singleElement()
                    .asString()
                    .contains("HTTP response is damaged");
        }
        assertThat(problems(readWarcResponse("Content-Length: 90", "<p>Coal".getBytes(UTF_8))))
                .hasSize(1);
    }

    @Test
    void shouldResumeWarcReadingAfterCorruptRecordsAndMembers() throws IOException {
        List<String> records = new ArrayList<>(IntStream.range(0, 7)
                .mapToObj(i -> warcRecord("conversion", "text/plain", "Ingot " + i))
                .toList());
        records.set(1, records.get(1).replace("Length: 7", "Length: 3"));
        records.set(2, records.get(2).replace("Length: 7", "Length: x"));
        records.set(6, records.get(6).replace("ot 6\r\n\r\n", ""));
        List<byte[]> members = members("gz", records, "");
        members.get(4)[20] ^= 0x55;

        List<RawLine> read = read("a.wet.gz", members);

        assertThat(validTexts(read)).containsExactly("Ingot 0", "Ingot 3", "Ingot 5");
        assertThat(problems(read)).hasSize(4);
        assertThat(problems(read(
                        "b.wet",
                        List.of(records.get(0).replace(": 7", ": 9000000").getBytes(UTF_8)))))
                .singleElement()
                .asString()
                .contains("truncated");
        assertThat(read.get(1).number()).isEqualTo(2);
        assertThat(texts(read).get(1)).isEqualTo("http://forge.example/");
    }
}
