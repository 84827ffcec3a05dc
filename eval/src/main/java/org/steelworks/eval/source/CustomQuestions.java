package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.data.clean.contamination.Question;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.text.chat.ChatMessage;

/** Takes the questions from the files of the tasks {@code examples} and {@code bpb}, through those tasks' readers. */
final class CustomQuestions {
    /** A shorter line of a held-out document may be a heading or a footer that other documents have too. */
    private static final int MIN_PARAGRAPH_CHARS = 100;

    private CustomQuestions() {}

    /** Accepts prompts without an answer, as a reward program does. */
    private record AnyAnswer() implements ExampleReward {
        @Override
        public String name() {
            return "any";
        }

        @Override
        public String validationError(ObjectNode row) {
            return "";
        }

        @Override
        public double score(ObjectNode row, Response response) {
            throw new UnsupportedOperationException("questions are only read");
        }
    }

    /** @throws InvalidTaskData if the file has no examples */
    static List<Question> ofExamples(Path file, String benchmark, SkippedFiles notes) throws IOException {
        CustomExamples examples;
        try {
            examples = CustomExamples.read(file, Map.of(), new ExactMatch(), Long.MAX_VALUE, notes);
        } catch (InvalidTaskData | IllegalArgumentException withoutAnswers) {
            examples = CustomExamples.read(file, Map.of(), new AnyAnswer(), Long.MAX_VALUE, notes);
            if (examples.available() == 1 && file.toString().endsWith(".json")) {
                throw new InvalidTaskData(file + ": is one JSON object without an answer, like a file of settings");
            }
        }
        examples.notes().stream()
                .filter(note -> note.contains("left out"))
                .forEach(note -> notes.addPartialSkip(file, note));
        List<Set<String>> parts =
                examples.questions().stream().map(CustomQuestions::parts).toList();
        Map<String, Integer> rowsWithPart = new HashMap<>();
        parts.forEach(ofRow -> ofRow.forEach(part -> rowsWithPart.merge(part, 1, Integer::sum)));
        List<Question> questions = new ArrayList<>();
        for (int i = 0; i < parts.size(); i++) {
            CustomExamples.Question example = examples.questions().get(i);
            Set<String> wordings = new LinkedHashSet<>();
            wordings.add(userTurns(example).stream().findFirst().orElse(""));
            // A part that several rows share is an instruction or a passage.
            parts.get(i).stream().filter(part -> rowsWithPart.get(part) == 1).forEach(wordings::add);
            questions.add(
                    new Question(benchmark, example.location(), List.copyOf(wordings), "", List.of(example.target())));
        }
        return questions;
    }

    private static List<String> userTurns(CustomExamples.Question example) {
        return example.messages().stream()
                .filter(message -> message.role().equals("user"))
                .map(ChatMessage::text)
                .toList();
    }

    /** Returns the user's turns, and the cells from which they were put together. */
    private static Set<String> parts(CustomExamples.Question example) {
        List<String> turns = userTurns(example);
        Set<String> parts = new LinkedHashSet<>(turns);
        for (JsonNode cell : example.row()) {
            if (cell.isTextual()
                    && !cell.textValue().equals(example.target())
                    && turns.stream()
                            .anyMatch(turn -> turn.contains(cell.textValue().strip()))) {
                parts.add(cell.textValue());
            }
        }
        return parts;
    }

    /**
     * Takes each document for a question, and also each of its lines that is long or ends with a question mark.
     *
     * @throws InvalidTaskData if the file has no text
     */
    static List<Question> ofDocuments(Path file, String benchmark, SkippedFiles notes) throws IOException {
        List<Question> questions = new ArrayList<>();
        List<String> texts = TextDocuments.read(file, Long.MAX_VALUE, notes).texts();
        for (int i = 0; i < texts.size(); i++) {
            Set<String> wordings = new LinkedHashSet<>(List.of(texts.get(i)));
            texts.get(i)
                    .lines()
                    .map(String::strip)
                    .filter(line -> line.length() >= MIN_PARAGRAPH_CHARS || line.endsWith("?") || line.endsWith("？"))
                    .forEach(wordings::add);
            questions.add(
                    new Question(benchmark, file + ", document " + (i + 1), List.copyOf(wordings), "", List.of()));
        }
        return questions;
    }
}
