package org.steelworks.ops.examples;

import com.github.luben.zstd.ZstdOutputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPOutputStream;

/** Writes the corpus files and records their paths. The file extension selects the compression. */
final class CorpusFolder {
    static final String CMMLU_HEADER = ",Question,A,B,C,D,Answer";
    static final String CEVAL_HEADER = "id,question,A,B,C,D,answer";

    private final Path root;
    private final List<Path> files = new ArrayList<>();
    private long records;

    CorpusFolder(Path root) {
        this.root = root;
    }

    List<Path> files() {
        return List.copyOf(files);
    }

    long records() {
        return records;
    }

    /** Writes one record per line. */
    void writeRecords(String name, List<byte[]> lines) throws IOException {
        try (OutputStream out = open(name)) {
            for (byte[] line : lines) {
                out.write(line);
                out.write('\n');
            }
        }
        records += lines.size();
    }

    /** Writes a CSV file whose columns are the index, the question, the four options and the answer. */
    void writeBenchmark(String name, String header, List<ExamItem> items) throws IOException {
        StringBuilder csv = new StringBuilder(header).append('\n');
        for (int i = 0; i < items.size(); i++) {
            ExamItem item = items.get(i);
            csv.append(i).append(',').append(quoted(item.question()));
            item.options().forEach(option -> csv.append(',').append(quoted(option)));
            csv.append(',').append(item.letter()).append('\n');
        }
        text(name, csv.toString());
    }

    void text(String name, String text) throws IOException {
        write(name, text.getBytes(StandardCharsets.UTF_8));
    }

    void write(String name, byte[] bytes) throws IOException {
        try (OutputStream out = open(name)) {
            out.write(bytes);
        }
    }

    private OutputStream open(String name) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        files.add(file);
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), 1 << 16);
        if (name.endsWith(".gz")) {
            return new GZIPOutputStream(out, 1 << 16);
        }
        return name.endsWith(".zst") ? new ZstdOutputStream(out) : out;
    }

    private static String quoted(String field) {
        boolean plain = field.chars().noneMatch(c -> c == ',' || c == '"' || c == '\n' || c == '\r');
        return plain ? field : '"' + field.replace("\"", "\"\"") + '"';
    }
}
