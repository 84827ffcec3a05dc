package org.steelworks.ops.workflow.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.eval.episode.EpisodeJson;

/** Formats the first training example for the console. */
final class FirstExample {
    /** A long text is shown as this many characters of its start and of its end. */
    private static final int SHOWN_CHARACTERS = 400;

    private static final int SHOWN_MESSAGES = 6;

    private FirstExample() {}

    static List<String> ofExamples(ExampleLengths measured) {
        return lines(
                "The first example as the model will see it. It learns what is between « and »:",
                measured.firstExample());
    }

    static List<String> ofPrompts(ExampleLengths measured) {
        return lines("The first prompt as the model will see it:", measured.firstExample());
    }

    /** @param tools in the format of OpenAI's API */
    static List<String> ofEpisode(String prompt, JsonNode tools) {
        List<String> names = new ArrayList<>();
        tools.forEach(tool -> names.add(tool.path("function").path("name").asText()));
        String offered = names.isEmpty()
                ? "none, so each answer is a move"
                : InputReport.escapeControlCharacters(shortened(String.join(", ", names)));
        return Stream.concat(
                        Stream.of("Tools:  " + offered),
                        lines("The first prompt as the model will see it:", List.of(prompt)).stream())
                .toList();
    }

    /** @param episode see {@link EpisodeJson} */
    static List<String> ofPlayedEpisode(JsonNode episode) {
        List<String> transcript = EpisodeJson.transcript(episode);
        List<String> shown =
                new ArrayList<>(transcript.stream().limit(SHOWN_MESSAGES).toList());
        if (transcript.size() > shown.size()) {
            shown.add("[…]");
        }
        return lines(
                "One episode of the starting model after its prompt, with the reward "
                        + episode.path(EpisodeJson.REWARD) + ":",
                shown);
    }

    static List<String> ofDocuments(DocumentSplit split) throws IOException {
        try (BufferedReader documents = Files.newBufferedReader(split.folder().resolve(ExampleSplit.TRAIN))) {
            return lines(
                    "The first document:",
                    List.of(RecordParser.json()
                            .readTree(documents.readLine())
                            .path("text")
                            .asText()));
        }
    }

    private static List<String> lines(String heading, List<String> texts) {
        return Stream.concat(
                        Stream.of(heading),
                        texts.stream()
                                .map(FirstExample::shortened)
                                .flatMap(String::lines)
                                .map(line -> "  | " + InputReport.escapeControlCharacters(line)))
                .toList();
    }

    private static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= 2 * SHOWN_CHARACTERS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, SHOWN_CHARACTERS)) + " […] "
                        + text.substring(text.offsetByCodePoints(text.length(), -SHOWN_CHARACTERS));
    }
}
