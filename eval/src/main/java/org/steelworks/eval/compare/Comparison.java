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
 * Two evaluations, question by question. It holds who was right and where the answers are; these are read when somebody wants to see
 * them.
 *
 * @param firstModel name of the first model
 * @param differences in what the evaluations as a whole are unlike, the models aside
 * @param tasks groups, then what they are made of
 * @param remarks what else a reader should know, a sentence each
 * @param pairs questions that both were asked, in the order of the tasks
 * @param members tasks of a group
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
     * @throws IOException also where they have no task in common
     */
    public static Comparison of(ResultFiles first, ResultFiles second) throws IOException {
        return new Pairing(first, second).compare();
    }

    /**
     * Questions that somebody wants to see, those first about which the models differ.
     *
     * @param task a task or a group, or empty for all
     */
    public List<Pair> pairs(String task, Shown shown) {
        List<String> wanted = members.getOrDefault(task, List.of(task));
        return pairs.stream()
                .filter(pair -> shown.fits(pair.outcome()) && (task.isEmpty() || wanted.contains(pair.task())))
                .sorted(Comparator.comparing(pair -> !pair.outcome().differ()))
                .toList();
    }

    /** Reads what was asked and answered, as many as are given. */
    public List<Question> read(List<Pair> some) throws IOException {
        List<Question> questions = new ArrayList<>();
        for (Pair pair : some) {
            questions.add(Question.of(
                    pair.task(),
                    pair.outcome(),
                    line(first.samples(pair.task()), pair.first()),
                    line(second.samples(pair.task()), pair.second())));
        }
        return questions;
    }

    private static JsonNode line(Path file, Pair.Place place) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file + ": was removed, so its answers are gone; evaluate again");
        }
        ByteBuffer bytes = ByteBuffer.allocate(place.length());
        try (FileChannel channel = FileChannel.open(file)) {
            if (!Disk.read(channel, bytes, place.at())) {
                throw new InvalidTaskData(file + ": became shorter while it was read; compare again");
            }
        }
        return JSON.readTree(bytes.array());
    }
}
