package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.ProgramInput;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.MessageJson;

/** Reads a prompt's messages from its stored row, which keeps the original columns. */
final class RowMessages {
    private static final ExampleReader READER = new ExampleReader(RunKind.GRPO, null, new FieldMap(Map.of()));

    private RowMessages() {}

    /**
     * Returns the messages in the format of OpenAI's API. If the columns with standard names do not lead to the prompt,
     * the prompt is the only message.
     *
     * @param prompt the text of the last message
     */
    static ArrayNode of(ObjectNode stored, String prompt) {
        ObjectNode columns = stored.deepCopy().without(List.of(ProgramInput.ANSWER, ProgramInput.PROMPT));
        // The stored form does not say whether the row had a column of the prompt.
        return Stream.of(ProgramInput.replaced(stored, ProgramInput.PROMPT), null, stored.textNode(prompt))
                .map(column ->
                        column == null ? columns : columns.deepCopy().<ObjectNode>set(ProgramInput.PROMPT, column))
                .flatMap(row -> read(row).stream())
                .filter(example ->
                        prompt.equals(example.fields().path(ProgramInput.PROMPT).textValue()))
                .findFirst()
                .map(example -> MessageJson.write(example.conversation().messages()))
                .orElseGet(() -> with(stored.arrayNode(), "user", prompt));
    }

    /** Returns the messages with a further one. */
    static ArrayNode with(ArrayNode messages, String role, String content) {
        ArrayNode longer = messages.deepCopy();
        longer.addObject().put("role", role).put("content", content);
        return longer;
    }

    private static Optional<Example.Prompt> read(ObjectNode row) {
        try {
            return Optional.of((Example.Prompt) READER.read(RowValue.of(row)));
        } catch (InvalidConversation e) {
            return Optional.empty();
        }
    }
}
