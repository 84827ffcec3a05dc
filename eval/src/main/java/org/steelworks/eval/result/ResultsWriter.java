package org.steelworks.eval.result;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.Store;

/** Writes {@code OUT/MODEL/results_TIME.json} and {@code samples_TASK_TIME.jsonl}, each atomically. Not thread-safe. */
public final class ResultsWriter {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSSSSS", Locale.ROOT);

    private final Path out;
    private final Store store;
    private final String folder;
    private final String timestamp;

    private ResultsWriter(Path out, String folder, String timestamp) {
        this.out = out;
        this.store = new DirectoryStore(out);
        this.folder = folder;
        this.timestamp = timestamp;
    }

    /** Creates a writer whose file names all contain the current time. */
    public static ResultsWriter of(Path out, String model, Clock clock) throws IOException {
        ResultsWriter writer = new ResultsWriter(
                out, sanitised(model), LocalDateTime.now(clock).format(TIMESTAMP_FORMAT));
        writer.store.makeFolder(writer.folder);
        return writer;
    }

    /** Creates a writer for a model's existing results folder. */
    public static ResultsWriter forExistingFolder(Path folder, Clock clock) {
        Path path = folder.toAbsolutePath().normalize();
        return new ResultsWriter(
                path.getParent(),
                path.getFileName().toString(),
                LocalDateTime.now(clock).format(TIMESTAMP_FORMAT));
    }

    /** Converts a model name to a folder name as lm-eval does. */
    static String sanitised(String model) {
        return model.replaceAll("[\"<>:/|\\\\?*\\[\\]]+", "__");
    }

    /** Writes one line per sample. */
    public Path writeSamples(String task, List<ObjectNode> sampleRecords) throws IOException {
        StringBuilder text = new StringBuilder();
        sampleRecords.forEach(sample -> text.append(sample).append('\n'));
        return write("samples_" + task + "_" + timestamp + ".jsonl", text.toString());
    }

    /** Writes a submission file with answers for external scoring. */
    public Path writeSubmission(String benchmark, ObjectNode answers) throws IOException {
        return write("submission_" + benchmark + "_" + timestamp + ".json", answers.toPrettyString() + "\n");
    }

    /** Writes the scores. */
    public Path writeResults(ObjectNode scores) throws IOException {
        return write("results_" + timestamp + ".json", scores.toPrettyString() + "\n");
    }

    private Path write(String name, String text) throws IOException {
        new AtomicPublish(store).file(folder, name, text.getBytes(StandardCharsets.UTF_8));
        return out.resolve(folder).resolve(name);
    }
}
