package org.steelworks.data.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordSource;

/** Test helpers that read all records of a {@link RecordSource}. */
final class RecordSources {
    private RecordSources() {}

    static Path resource(String name) {
        try {
            return Path.of(RecordSources.class.getResource("/raw/" + name).toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    static ByteArrayInputStream utf8Stream(String text) {
        return new ByteArrayInputStream(text.getBytes(UTF_8));
    }

    static List<RawLine> readAll(RecordSource source) throws IOException {
        List<RawLine> records = new ArrayList<>();
        try (source) {
            for (RawLine record = source.next(); record != null; record = source.next()) {
                records.add(record);
            }
        }
        return records;
    }

    static List<RawLine> readAll(Path file, Container container, ReadingRules rules, String... columns)
            throws IOException {
        return readAll(OpenRecords.open(
                        file,
                        file.getFileName().toString(),
                        container,
                        List.of(columns),
                        ReadOptions.whole(1 << 20, rules))
                .records());
    }

    static List<String> texts(List<RawLine> records) {
        return records.stream().map(record -> new String(record.bytes(), UTF_8)).toList();
    }

    static List<String> problems(List<RawLine> records) {
        return records.stream()
                .map(RawLine::problem)
                .filter(problem -> !problem.isEmpty())
                .toList();
    }
}
