package org.steelworks.eval.journal;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.CanonicalJson;

/**
 * A journal of completed samples, one per line, kept until the results are published. The file name identifies the
 * weights and settings, so that several evaluations can share an output folder. A recorded sample is reused only if its
 * prompt is unchanged. Not thread-safe.
 */
public final class SampleJournal implements Closeable {
    /** The subfolder of the results folder that holds the journals. */
    public static final String FOLDER = ".journal";

    private static final ObjectNode PLACEHOLDER = JsonNodeFactory.instance.objectNode();

    private record Key(String task, long sample) {}

    private final Path file;
    private final JsonLinesFile lines;
    private final Map<Key, ObjectNode> completedSamples;

    private SampleJournal(Path file, JsonLinesFile lines, Map<Key, ObjectNode> completedSamples) {
        this.file = file;
        this.lines = lines;
        this.completedSamples = completedSamples;
    }

    /**
     * Opens the journal of one evaluation and removes an incomplete last line.
     *
     * @param configDigest the hexadecimal digest of everything that affects the results
     */
    public static SampleJournal open(Path resultsDir, String configDigest) throws IOException {
        return open(resultsDir, configDigest, true);
    }

    /** Opens a journal for appending. To save memory, it loads only the keys of the existing samples. */
    public static SampleJournal openForAppend(Path resultsDir, String configDigest) throws IOException {
        return open(resultsDir, configDigest, false);
    }

    private static SampleJournal open(Path resultsDir, String configDigest, boolean loadContent) throws IOException {
        String name = configDigest + ".jsonl";
        JsonLinesFile lines = JsonLinesFile.open(new DirectoryStore(resultsDir), FOLDER, name);
        Path file = resultsDir.resolve(FOLDER).resolve(name);
        try {
            return new SampleJournal(file, lines, read(file, loadContent));
        } catch (IOException | RuntimeException e) {
            try (lines) {
                throw e;
            }
        }
    }

    private static Map<Key, ObjectNode> read(Path file, boolean loadContent) throws IOException {
        Map<Key, ObjectNode> completedSamples = new HashMap<>();
        try (BufferedReader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                JsonNode entry = CanonicalJson.read(line, file.toString());
                if (entry.path("sample") instanceof ObjectNode sample) {
                    completedSamples.put(
                            new Key(
                                    entry.path("task").asText(),
                                    sample.path("doc_id").asLong()),
                            loadContent ? sample : PLACEHOLDER);
                }
            }
        }
        return completedSamples;
    }

    /** Returns the recorded sample if it exists and has the same prompt hash. */
    public Optional<ObjectNode> find(String task, long sample, String promptHash) {
        ObjectNode recorded = completedSamples.get(new Key(task, sample));
        return recorded != null && recorded.path("prompt_hash").asText().equals(promptHash)
                ? Optional.of(recorded)
                : Optional.empty();
    }

    /** Whether the journal contained the sample when it was opened, regardless of the prompt. */
    public boolean containedAtOpen(String task, long sample) {
        return completedSamples.containsKey(new Key(task, sample));
    }

    /** Appends a sample to the journal file, so that it survives a process exit. */
    public void add(String task, ObjectNode sample) throws IOException {
        ObjectNode entry = JsonNodeFactory.instance.objectNode();
        entry.put("task", task).set("sample", sample);
        lines.append(entry);
    }

    /** The number of samples in the journal when it was opened. */
    public long initialSize() {
        return completedSamples.size();
    }

    /** Deletes the journal. Call this after its samples are published. */
    public void remove() throws IOException {
        lines.close();
        Files.deleteIfExists(file);
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }
}
