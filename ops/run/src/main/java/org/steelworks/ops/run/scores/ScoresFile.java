package org.steelworks.ops.run.scores;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.folder.FileTail;

/**
 * A run's append-only {@code scores.jsonl}, with one score per line. Partial or unrecognized lines are ignored. Several
 * processes may read and append concurrently.
 */
public final class ScoresFile {
    public static final String FILE = "scores.jsonl";

    /** Only this many bytes at the end of the file are read: about 40,000 scores. */
    private static final int MAX_READ_BYTES = 8 << 20;

    private ScoresFile() {}

    /** Returns a run's scores in chronological order, or none if the file does not exist. */
    public static List<Score> read(Path run) throws IOException {
        return FileTail.lines(run.resolve(FILE), MAX_READ_BYTES).stream()
                .flatMap(line -> parse(line).stream())
                .toList();
    }

    /** Like {@link #read}, without the scores of checkpoints that a later chapter superseded. */
    public static List<Score> inForce(Path run) throws IOException {
        return inForce(run, read(run));
    }

    /** Returns those of a run's scores whose checkpoints no later chapter superseded. */
    public static List<Score> inForce(Path run, List<Score> scores) throws IOException {
        List<Chapter> chapters = scores.isEmpty() ? List.of() : laterChapters(run, scores);
        return ScoreCurve.withoutSuperseded(scores).stream()
                .filter(score -> chapters.stream()
                        .noneMatch(chapter -> chapter.number() > score.chapter() && chapter.step() < score.step()))
                .toList();
    }

    private static List<Chapter> laterChapters(Path run, List<Score> scores) throws IOException {
        try {
            Chapter current = StepLedgerReader.chapter(new DirectoryStore(run), "");
            // Earlier chapters take a scan of the ledger.
            return scores.stream().allMatch(score -> score.chapter() + 1 >= current.number())
                    ? List.of(current)
                    : CheckpointLocation.chapters(run);
        } catch (FormatException damagedLedger) {
            // The run reports that when it resumes. The scores still show the chapters that have a score.
            return List.of();
        }
    }

    private static Optional<Score> parse(String line) {
        try {
            JsonNode node = JSON.readTree(line);
            return node.path("step").isIntegralNumber() && node.path("value").isNumber() && node.hasNonNull("task")
                    ? Optional.of(new Score(
                            node.path("step").longValue(),
                            node.path("chapter").asLong(1),
                            node.path("task").asText(),
                            node.path("metric").asText(),
                            node.path("value").doubleValue(),
                            node.path("questions").asLong(),
                            node.path("asked").asText(),
                            Instant.parse(node.path("time").asText())))
                    : Optional.empty();
        } catch (JsonProcessingException | DateTimeException e) {
            return Optional.empty();
        }
    }

    /** Appends the scores that the file does not have yet, and returns them. */
    static List<Score> add(Path run, List<Score> scores) throws IOException {
        List<Score> existing = read(run);
        List<Score> added = scores.stream()
                .filter(score -> existing.stream().noneMatch(score::equalsIgnoringTime))
                .toList();
        if (added.isEmpty()) {
            return added;
        }
        Path file = run.resolve(FILE);
        StringBuilder lines = new StringBuilder(endsWithNewline(file) ? "" : "\n");
        added.forEach(score -> lines.append(line(score)).append('\n'));
        ByteBuffer bytes = ByteBuffer.wrap(lines.toString().getBytes(StandardCharsets.UTF_8));
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND)) {
            Disk.write(channel, bytes);
            channel.force(true);
        }
        return added;
    }

    /** An earlier writer may have been killed in the middle of a line. */
    private static boolean endsWithNewline(Path file) throws IOException {
        if (!Files.exists(file) || Files.size(file) == 0) {
            return true;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer last = ByteBuffer.allocate(1);
            return channel.read(last, channel.size() - 1) < 1 || last.get(0) == '\n';
        }
    }

    public static ObjectNode line(Score score) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("step", score.step());
        if (score.chapter() > 1) {
            line.put("chapter", score.chapter());
        }
        line.put("task", score.task()).put("metric", score.metric()).put("value", score.value());
        return line.put("questions", score.questions())
                .put("asked", score.asked())
                .put("time", score.time().toString());
    }
}
