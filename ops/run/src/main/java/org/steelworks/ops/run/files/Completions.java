package org.steelworks.ops.run.files;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeMap;
import org.steelworks.core.reward.Transcript;

/**
 * The stored completions of one training step.
 *
 * @param step the step, or 0 if the run has no completions
 * @param counts the number of completions by verdict
 * @param shown the first completions that match the filter, in order
 */
public record Completions(long step, Map<String, Integer> counts, List<Completion> shown) {

    /**
     * One completion or episode.
     *
     * @param reference the reference answer, or empty
     * @param rewards the named rewards before weighting, sorted by name
     */
    public record Completion(
            long sample,
            String prompt,
            String reference,
            String text,
            Transcript transcript,
            String verdict,
            double reward,
            SortedMap<String, Double> rewards,
            double advantage,
            int tokens,
            boolean cutOff) {}

    public Completions {
        counts = Map.copyOf(counts);
        shown = List.copyOf(shown);
    }

    /** The result for a run without completions. */
    public static final Completions NONE = new Completions(0, Map.of(), List.of());

    /**
     * Reads one step's completions. Blocks on disk I/O.
     *
     * @param requestedStep selects the newest stored step at or before this one; 0 selects the newest of all
     * @param verdict the verdict to filter by, or empty for all
     * @param limit the maximum number of completions to return
     */
    public static Completions read(Path dir, long requestedStep, String verdict, int limit) throws IOException {
        NavigableSet<Long> steps = CompletionFiles.steps(dir).navigableKeySet();
        Long step = requestedStep == 0 ? (steps.isEmpty() ? null : steps.last()) : steps.floor(requestedStep);
        if (step == null) {
            return NONE;
        }
        Map<String, Integer> counts = new TreeMap<>();
        List<Completion> shown = new ArrayList<>();
        try (BufferedReader lines = Files.newBufferedReader(dir.resolve(CompletionFiles.name(step)))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                Completion answer = answer(JSON.readTree(line));
                counts.merge(answer.verdict, 1, Integer::sum);
                if (shown.size() < limit && (verdict.isEmpty() || verdict.equals(answer.verdict))) {
                    shown.add(answer);
                }
            }
        } catch (JsonProcessingException e) {
            throw new IOException(
                    dir.resolve(CompletionFiles.name(step)) + " is damaged: " + e.getOriginalMessage(), e);
        }
        return new Completions(step, counts, shown);
    }

    private static Completion answer(JsonNode line) {
        SortedMap<String, Double> rewards = new TreeMap<>();
        line.path("rewards")
                .properties()
                .forEach(part -> rewards.put(part.getKey(), part.getValue().asDouble()));
        List<Transcript.Message> messages = new ArrayList<>();
        line.path("transcript")
                .forEach(message -> messages.add(new Transcript.Message(
                        message.path("role").asText(),
                        message.path("tool").asText(),
                        message.path("text").asText())));
        return new Completion(
                line.path("sample").asLong(),
                line.path("prompt").asText(),
                line.path("reference").asText(),
                line.path("completion").asText(),
                new Transcript(messages, line.path("omitted_messages").asInt()),
                line.path("verdict").asText(),
                line.path("reward").asDouble(),
                rewards,
                line.path("advantage").asDouble(),
                line.path("tokens").asInt(),
                line.path("cut_off").asBoolean());
    }
}
