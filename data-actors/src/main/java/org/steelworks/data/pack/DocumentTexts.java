package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.FormatDetector;

/** Reads the same documents as packing does, without tokenizing them. Not thread-safe. */
public final class DocumentTexts {
    private final InputFiles files;
    private final List<Reject> firstRejects = new ArrayList<>();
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
    public static DocumentTexts in(List<Path> paths) throws IOException {
        return new DocumentTexts(InputFiles.find(paths, false));
    }

    /** Passes each document to the consumer, in an order that does not depend on the files' location. */
    public void forEach(Consumer<String> texts, Progress progress) throws IOException {
        long total = files.bytes();
        long bytesDone = 0;
        for (InputFiles.Input file : files.files()) {
            long fileStartBytes = bytesDone;
            try {
                PackInput.open(file, FieldRule.TEXT)
                        .forEach(
                                row -> handleRow(row, texts),
                                read -> progress.read(Math.min(fileStartBytes + read, total), total));
            } catch (FormatDetector.UnsupportedFile e) {
                reject(new Reject(file.name(), 0, "the file was not read: " + e.getMessage(), ""));
            } catch (IOException e) {
                throw new IOException(
                        file.path() + ": cannot be read (" + e.getMessage() + "); repair or remove it, then try again",
                        e);
            }
            bytesDone += file.bytes();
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

    /** The number of rows and files without usable text. */
    public long rejected() {
        return rejected;
    }

    /** The first rejected rows and files. */
    public List<Reject> firstRejects() {
        return List.copyOf(firstRejects);
    }
}
