package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.Split;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.ParsedConversation;

/**
 * User-supplied questions with answers, in the example formats of fine-tuning. For a folder, it uses the test split, or
 * else the validation split, or else all files.
 *
 * @param questions the questions up to the limit
 * @param available the total number of questions in the files
 */
public record CustomExamples(List<Question> questions, long available) {
    private static final ExampleReader PROMPT_READER = new ExampleReader(RunKind.GRPO, null, new FieldMap(Map.of()));
    private static final ExampleReader SFT_READER = new ExampleReader(RunKind.SFT, null, new FieldMap(Map.of()));

    /**
     * @param messages the conversation before the last answer
     * @param row all fields, with the last question in {@code prompt} and the reference in {@code answer}
     */
    public record Question(String location, List<ChatMessage> messages, ObjectNode row) {}

    /** Reads and checks all rows, and keeps the first {@code limit}. */
    public static CustomExamples read(Path path, ExampleReward reward, long limit, SkippedFiles notes)
            throws IOException {
        List<Question> questions = new ArrayList<>();
        AtomicLong available = new AtomicLong();
        for (Path source : files(path, notes)) {
            try {
                RowFile file =
                        RowFile.of(source, TableLayout.ofTexts(List.of())).asLinesIf(ExampleReader::isMessage);
                file.forEach(line -> {
                    Optional<Question> question = question(line, file.location(line.number()), reward);
                    if (question.isEmpty()) {
                        notes.addPartialSkip(
                                source, "row " + line.number() + " is labelled as undesirable and is skipped");
                    } else if (available.getAndIncrement() < limit) {
                        questions.add(question.get());
                    }
                });
                file.notes().forEach(note -> notes.addPartialSkip(source, note));
            } catch (DamagedInput e) {
                throw new InvalidTaskData(e.getMessage(), e);
            }
        }
        if (questions.isEmpty()) {
            throw new InvalidTaskData(path + ": has no example; give a JSON Lines, CSV, Parquet or Excel file with"
                    + " questions and answers");
        }
        return new CustomExamples(questions, available.get());
    }

    private static List<Path> files(Path path, SkippedFiles notes) throws IOException {
        if (!Files.isDirectory(path)) {
            return List.of(path);
        }
        DatasetFolder folder = DatasetFolder.of(path, notes);
        return folder.of(Split.TEST).isEmpty() ? folder.forValidation() : folder.of(Split.TEST);
    }

    private static Optional<Question> question(RawLine line, String location, ExampleReward reward)
            throws InvalidTaskData {
        JsonRow json = JsonRow.of(line, ReadingRules.CORRECTED, ExampleReader::isBareList);
        if (json.object() == null) {
            throw new InvalidTaskData(location + ": " + json.problem());
        }
        Example.Prompt prompt;
        try {
            prompt = prompt(json.object());
        } catch (InvalidConversation e) {
            throw new InvalidTaskData(
                    location + ": " + e.getMessage().replaceFirst("; data\\.fields[^;]*$", "; rename other fields"), e);
        }
        if (prompt.undesirable()) {
            return Optional.empty();
        }
        String problem = prompt.conversation().tools() == null
                ? reward.validationError(prompt.fields())
                : "it defines tools, which an evaluation cannot show to the model; remove the row";
        if (!problem.isEmpty()) {
            throw new InvalidTaskData(location + ": " + problem);
        }
        return Optional.of(new Question(location, prompt.conversation().messages(), prompt.fields()));
    }

    /**
     * Parses a row into a prompt and a reference answer. For a preference pair, the reference is the chosen answer, as
     * in SFT.
     */
    private static Example.Prompt prompt(JsonNode row) {
        if (!NormalizedKeys.of(row).hasAny(List.of("chosen"))) {
            return (Example.Prompt) PROMPT_READER.read(RowValue.of(row));
        }
        ParsedConversation conversation = SFT_READER.read(RowValue.of(row)).conversation();
        List<ChatMessage> messages = conversation.messages();
        int last = messages.size() - 1;
        ObjectNode fields = row.deepCopy();
        fields.put("prompt", messages.get(last - 1).text())
                .put("answer", messages.get(last).withInlineReasoning().text());
        return new Example.Prompt(
                conversation.withMessages(messages.subList(0, last)), ExampleFormat.PREFERENCE, fields, false);
    }
}
