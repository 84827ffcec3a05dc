package org.steelworks.eval.compare;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.Reason;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.eval.source.InvalidTaskData;

/**
 * A per-question comparison of two evaluations. It holds only the outcomes and the file offsets of the answers, which
 * are read on demand.
 *
 * @param firstModel the name of the first model
 * @param differences the evaluation arguments that differ, except those that identify the model
 * @param tasks the groups, followed by the individual tasks
 * @param remarks further notes for the user, one sentence each
 * @param pairs the shared questions, in task order
 * @param members the tasks of each group
 */
public record Comparison(
        ResultFiles first,
        ResultFiles second,
        String firstModel,
        String secondModel,
        List<Difference> differences,
        List<ComparedTask> tasks,
        List<Reason> remarks,
        List<Pair> pairs,
        Map<String, List<String>> members) {

    public Comparison {
        differences = List.copyOf(differences);
        tasks = List.copyOf(tasks);
        remarks = List.copyOf(remarks);
        pairs = List.copyOf(pairs);
        members = Map.copyOf(members);
    }

    /**
     * Compares the newest evaluations of two folders.
     *
     * @throws IOException if they cannot be read or have no task in common
     */
    public static Comparison of(ResultFiles first, ResultFiles second) throws IOException {
        return new ComparisonBuilder(first, second).compare();
    }

    /**
     * Returns the questions that match a filter. Questions that only one model answered correctly come first.
     *
     * @param task a task or a group, or empty for all
     */
    public List<Pair> pairs(String task, OutcomeFilter filter) {
        List<String> taskNames = members.getOrDefault(task, List.of(task));
        return pairs.stream()
                .filter(pair -> filter.matches(pair.outcome()) && (task.isEmpty() || taskNames.contains(pair.task())))
                .sorted(Comparator.comparing(pair -> !pair.outcome().differ()))
                .toList();
    }

    /** Reads the questions and answers of the given pairs from the samples files. */
    public List<Question> read(List<Pair> selected) throws IOException {
        List<Question> questions = new ArrayList<>();
        for (Pair pair : selected) {
            questions.add(Question.of(
                    pair.task(),
                    pair.outcome(),
                    readLine(first.samples(pair.task()), pair.first()),
                    readLine(second.samples(pair.task()), pair.second())));
        }
        return questions;
    }

    private static JsonNode readLine(Path file, Pair.LineRange range) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file + ": was removed, so its answers are gone; evaluate again");
        }
        ByteBuffer bytes = ByteBuffer.allocate(range.length());
        try (FileChannel channel = FileChannel.open(file)) {
            if (!Disk.read(channel, bytes, range.offset())) {
                throw new InvalidTaskData(file + ": became shorter while it was read; compare again");
            }
        }
        return JSON.readTree(bytes.array());
    }
}
