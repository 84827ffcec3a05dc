package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.column.AcceptedAnswers;
import org.steelworks.data.finetune.column.AnswerColumn;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.row.ChatMarkers;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.finetune.row.ProgramInput;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.ParsedConversation;

/** Parses rows of fine-tuning data into prompts with reference answers. Not thread-safe. */
final class QuestionReader {
    private final FieldMap fields;
    private final ExampleReward reward;
    private final boolean mapsAnswer;
    private final boolean hasClasses;
    private final List<String> furtherReferences;

    /** The mapped columns that no row has had so far. */
    private final Set<String> missingColumns = new TreeSet<>();

    private final ChatMarkers.Tally markers = new ChatMarkers.Tally();
    private long invalidPairs;
    private String firstInvalidPair = "";

    /** @param allReferences whether other columns with references count too */
    QuestionReader(DataLayout layout, ExampleReward reward, boolean allReferences) {
        Map<FieldRole, String> columns = layout.fields();
        this.hasClasses = layout.hasClasses();
        this.furtherReferences = layout.answer()
                .filter(column -> allReferences)
                .map(AnswerColumn::furtherReferences)
                .orElse(List.of());
        this.fields = new FieldMap(columns);
        this.reward = reward;
        this.mapsAnswer = columns.containsKey(FieldRole.ANSWER);
        fields.columns().values().forEach(missingColumns::addAll);
    }

    /** Returns the row's question, or empty if its answer is labelled as undesirable. */
    Optional<CustomExamples.Question> read(RawLine line, String location) throws InvalidTaskData {
        JsonRow json = JsonRow.of(line, ReadingRules.CORRECTED, ExampleReader::isBareList);
        JsonNode row = json.object();
        if (row == null) {
            throw new InvalidTaskData(location + ": " + json.problem());
        }
        Example.Prompt prompt;
        try {
            missingColumns.removeIf(column -> RowValue.of(row).at(column) != null);
            prompt = prompt(row);
        } catch (InvalidConversation e) {
            throw new InvalidTaskData(location + ": " + FieldMap.withOptionNames(e.getMessage()), e);
        }
        if (prompt.undesirable()) {
            return Optional.empty();
        }
        String problem = reward.validationError(prompt.fields());
        if (!problem.isEmpty()) {
            throw new InvalidTaskData(location + ": " + problem);
        }
        markers.add(ChatMarkers.COMMON.firstIn(prompt), location);
        Optional<Example.Pair> pair = mapsAnswer ? Optional.empty() : pair(row, location);
        JsonNode reference = prompt.fields().path("answer");
        String expected = reference.isContainerNode() ? reference.toString() : FinalAnswer.of(reference.asText(""));
        AcceptedAnswers accepted =
                AcceptedAnswers.of(expected, row, fields, hasClasses).withColumns(furtherReferences, row);
        return Optional.of(new CustomExamples.Question(
                location,
                prompt.conversation(),
                reward.isProgram() ? prompt.programInput() : prompt.fields(),
                pair,
                accepted));
    }

    private Optional<Example.Pair> pair(JsonNode row, String location) {
        try {
            return Optional.of((Example.Pair) readAs(RunKind.DPO, row));
        } catch (InvalidConversation e) {
            boolean isPair = e.kind() == InvalidConversation.Cause.SEVERAL_MESSAGES
                    || e.kind() == InvalidConversation.Cause.OTHER_PROMPT;
            if (isPair && invalidPairs++ == 0) {
                firstInvalidPair = InputReport.escapeControlCharacters(location + ": " + e.getMessage());
            }
            return Optional.empty();
        }
    }

    /** Returns the warnings about the rows that were read. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        markers.warning().ifPresent(warning -> warnings.add("warning: " + warning));
        if (invalidPairs > 0) {
            warnings.add("warning: preference_acc leaves out invalid pairs: " + invalidPairs + ". The first: "
                    + firstInvalidPair);
        }
        return warnings;
    }

    /** Refuses a mapped column that no row had. Such rows are read by their standard columns instead. */
    void requireColumns(Path data) throws InvalidTaskData {
        if (!missingColumns.isEmpty()) {
            throw new InvalidTaskData(data + ": no row has the column " + String.join(" or ", missingColumns)
                    + "; correct --prompt or --answer");
        }
    }

    /** Reads the reference as GRPO does. It is the answer that SFT trains on for preference pairs, for exact matches with a mapped column, and if GRPO finds none. */
    private Example.Prompt prompt(JsonNode row) {
        // For an invalid pair, only the SFT reader names the cause.
        Optional<Example> supervised = NormalizedKeys.of(row).hasAny(List.of("chosen"))
                ? Optional.of(readAs(RunKind.SFT, row))
                : tryRead(RunKind.SFT, row);
        if (supervised.isPresent()
                && (supervised.get().format() == ExampleFormat.PREFERENCE
                        || (mapsAnswer && reward instanceof ExactMatch))) {
            return splitLastAnswer(supervised.get(), row);
        }
        Example.Prompt prompt = (Example.Prompt) readAs(RunKind.GRPO, row);
        return supervised.isEmpty() || reward.validationError(prompt.fields()).isEmpty()
                ? prompt
                : splitLastAnswer(supervised.get(), row);
    }

    private static Example.Prompt splitLastAnswer(Example example, JsonNode row) {
        ParsedConversation conversation = example.conversation();
        List<ChatMessage> messages = conversation.messages();
        int last = messages.size() - 1;
        ObjectNode values =
                row instanceof ObjectNode object ? object.deepCopy() : JsonNodeFactory.instance.objectNode();
        values.put("prompt", messages.get(last - 1).text())
                .put("answer", messages.get(last).withInlineReasoning().text());
        return new Example.Prompt(
                conversation.withMessages(messages.subList(0, last)),
                example.format(),
                values,
                ProgramInput.of(row, values, values.get("answer")),
                example.undesirable());
    }

    private Example readAs(RunKind kind, JsonNode row) {
        return new ExampleReader(kind, null, fields).read(RowValue.of(row));
    }

    private Optional<Example> tryRead(RunKind kind, JsonNode row) {
        try {
            return Optional.of(readAs(kind, row));
        } catch (InvalidConversation otherKind) {
            return Optional.empty();
        }
    }
}
