package org.steelworks.data.pack;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.unit.Quarantine;
import org.steelworks.data.shard.ShardFolder;
import org.steelworks.data.shard.ShardWriter;

/** Writes all rejected rows to {@code quarantine.jsonl}, and keeps the first ones in memory. */
final class RejectLog implements AutoCloseable {
    /** Precedes the reason why a whole file was skipped. */
    static final String UNREAD_FILE = "the file was not read: ";

    private final SkippedFiles unreadFiles = new SkippedFiles();
    private final Path file;
    private final List<Reject> firstRejects = new ArrayList<>();
    private OutputStream writer;
    private long count;
    private long bytes;

    /** Opens the log at a resume point, truncating any rows written after it. */
    RejectLog(Path folder, ResumePoint from) throws IOException {
        this.file = folder.resolve(ShardFolder.QUARANTINE);
        this.count = from.rejected();
        this.bytes = from.quarantineBytes();
        if (count > 0) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
                    BufferedReader lines = Files.newBufferedReader(file)) {
                channel.truncate(bytes);
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    remember(JSON.readValue(line, Reject.class));
                }
            }
        }
    }

    void add(Reject reject) throws IOException {
        count++;
        remember(reject);
        byte[] line = (Quarantine.line(reject) + "\n").getBytes(StandardCharsets.UTF_8);
        bytes += line.length;
        try {
            if (writer == null) {
                writer = new BufferedOutputStream(
                        Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND));
            }
            writer.write(line);
        } catch (IOException e) {
            throw ShardWriter.fileWriteError(file, e);
        }
    }

    private void remember(Reject reject) {
        if (firstRejects.size() < PackReport.MAX_REPORTED_REJECTS) {
            firstRejects.add(reject);
        }
        if (reject.line() == 0 && reject.reason().startsWith(UNREAD_FILE)) {
            unreadFiles.add(Path.of(reject.source()), reject.reason().substring(UNREAD_FILE.length()));
        }
    }

    /** Names the files that were not read at all. */
    List<String> notes() {
        return unreadFiles.summarize();
    }

    void flush() throws IOException {
        try {
            if (writer != null) {
                writer.flush();
            }
        } catch (IOException e) {
            throw ShardWriter.fileWriteError(file, e);
        }
    }

    long bytes() {
        return bytes;
    }

    long count() {
        return count;
    }

    List<Reject> firstRejects() {
        return List.copyOf(firstRejects);
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.close();
            writer = null;
        }
    }
}
