package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.FormatScan;

/** The documents that packing the same files would encode, for those who want the texts alone. Not thread-safe. */
public final class DocumentTexts {
    private final InputFiles files;
    private final List<Reject> firstRejects = new ArrayList<>();
    private long rejected;

    private DocumentTexts(InputFiles files) {
        this.files = files;
    }

    /** Hears how far reading is, now and then. */
    public interface Progress {
        void read(long bytes, long total);
    }

    /**
     * Looks up files and folders.
     *
     * @throws java.nio.file.NoSuchFileException where there is none, or no text in them
     */
    public static DocumentTexts in(List<Path> paths) throws IOException {
        return new DocumentTexts(InputFiles.find(paths, false));
    }

    /** Hands over all documents, in an order that does not depend on where the files lie. */
    public void forEach(Consumer<String> texts, Progress progress) throws IOException {
        long total = files.bytes();
        long done = 0;
        for (InputFiles.Input file : files.files()) {
            long before = done;
            try {
                PackInput.open(file, FieldRule.TEXT)
                        .forEach(row -> take(row, texts), read -> progress.read(Math.min(before + read, total), total));
            } catch (FormatScan.NotRead e) {
                reject(new Reject(file.name(), 0, "the file was not read: " + e.getMessage(), ""));
            } catch (IOException e) {
                throw new IOException(
                        file.path() + ": cannot be read (" + e.getMessage() + "); repair or remove it, then try again",
                        e);
            }
            done += file.bytes();
            progress.read(done, total);
        }
    }

    private void take(PackInput.Row row, Consumer<String> texts) {
        if (row.reject() != null) {
            reject(row.reject());
        } else {
            texts.accept(row.text());
        }
    }

    private void reject(Reject reject) {
        rejected++;
        if (firstRejects.size() < PackReport.FIRST_REJECTS) {
            firstRejects.add(reject);
        }
    }

    /** Rows and files that hold no text. */
    public long rejected() {
        return rejected;
    }

    /** The first of them. */
    public List<Reject> firstRejects() {
        return List.copyOf(firstRejects);
    }
}
