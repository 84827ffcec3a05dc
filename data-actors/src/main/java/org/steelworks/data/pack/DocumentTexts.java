package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.DetectedEncodings;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.SkippedFiles;

/** Reads the same documents as packing does, without tokenizing them. Not thread-safe. */
public final class DocumentTexts {
    private final InputFiles files;
    private final List<Reject> firstRejects = new ArrayList<>();
    private final SkippedFiles unreadFiles = new SkippedFiles();
    private final DetectedEncodings encodings = new DetectedEncodings();
    private long rejected;

    private DocumentTexts(InputFiles files) {
        this.files = files;
    }

    /** Receives periodic progress updates. */
    public interface Progress {
        void read(long bytes, long total);
    }

    /**
     * Finds the input files.
     *
     * @throws java.nio.file.NoSuchFileException if a path does not exist or contains no text
     */
    public static DocumentTexts in(List<Path> paths, CorpusOptions options) throws IOException {
        return new DocumentTexts(InputFiles.ofText(paths, options));
    }

    /** Finds the input files, to read them with the default options. */
    public static DocumentTexts in(List<Path> paths) throws IOException {
        return new DocumentTexts(InputFiles.find(paths, false));
    }

    /** Lets the caller read some files in its own way. */
    public interface OwnReader {
        /** Returns whether it has read the file. */
        boolean read(Path file) throws IOException;
    }

    /** Passes each document to the consumer, in an order that does not depend on the files' location. */
    public void forEach(Consumer<String> texts, Progress progress) throws IOException {
        forEach(file -> false, texts, progress);
    }

    /** Passes the documents of the files that {@code own} does not read to the consumer. */
    public void forEach(OwnReader own, Consumer<String> texts, Progress progress) throws IOException {
        long total = files.bytes();
        long bytesDone = 0;
        for (InputFiles.Input file : files.files()) {
            long fileStartBytes = bytesDone;
            bytesDone += file.bytes();
            if (own.read(file.path())) {
                continue;
            }
            try {
                PackInput input = PackInput.open(file, FieldRule.TEXT);
                if (file.options().textFiles().encoding() == null) {
                    encodings.add(file.name(), input.detection().encoding());
                }
                input.forEach(
                        row -> handleRow(row, texts),
                        read -> progress.read(Math.min(fileStartBytes + read, total), total));
            } catch (FormatDetector.UnsupportedFile e) {
                reject(new Reject(file.name(), 0, RejectLog.UNREAD_FILE + e.getMessage(), ""));
                unreadFiles.add(file.path(), e.getMessage());
            } catch (IOException e) {
                throw new IOException(
                        file.path() + ": cannot be read (" + e.getMessage() + "); repair or remove it, then try again",
                        e);
            }
            progress.read(bytesDone, total);
        }
    }

    private void handleRow(PackInput.Row row, Consumer<String> texts) {
        if (row.reject() != null) {
            reject(row.reject());
        } else {
            texts.accept(row.text());
        }
    }

    private void reject(Reject reject) {
        rejected++;
        if (firstRejects.size() < PackReport.MAX_REPORTED_REJECTS) {
            firstRejects.add(reject);
        }
    }

    /** Names the files that were skipped so far, and those that were not UTF-8. */
    public List<String> notes() throws IOException {
        return Stream.of(files.notes(), unreadFiles.summarize(), files.partialSkips(), encodings.summarize())
                .flatMap(List::stream)
                .toList();
    }

    /** The number of rows and files without usable text. */
    public long rejected() {
        return rejected;
    }

    /** The first rejected rows and files. */
    public List<Reject> firstRejects() {
        return List.copyOf(firstRejects);
    }
}
