package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.Talk;
import org.steelworks.text.chat.Turns;

/** Collects the turns of a row from its fields: system prompt, history, and a list of messages or a question. Not thread-safe. */
final class Dialogue {
    private static final List<String> LISTS = with(Turns.LISTS, "contents");
    private static final List<String> SYSTEMS =
            with(Turns.SYSTEMS, "system_message", "system_instruction", "systeminstruction");
    /** Fields that hold the actual question in a row that also has an {@code instruction} field. */
    private static final List<String> QUESTIONS = List.of("question", "query", "problem");

    private final MessageReader messages;
    private final List<Turn> turns = new ArrayList<>();
    private Talk.Form form = Talk.Form.FIELDS;
    private RowValue tools;
    private boolean isList;
    private boolean isTranscript;

    Dialogue(MessageReader messages) {
        this.messages = messages;
    }

    private static List<String> with(List<String> names, String... more) {
        return Stream.concat(names.stream(), Stream.of(more)).toList();
    }

    /**
     * Reads all turns of a row, except an answer stored in a separate field.
     *
     * @param preferredForm the layout to use if the row has several, or null to prefer a message list
     * @return false if the row has neither a message list nor a question
     */
    boolean read(RowFields row, Talk.Form preferredForm) {
        RowValue defined = row.get(FieldRole.TOOLS, Turns.TOOLS);
        tools = defined == null || defined.parsed().isEmpty() ? tools : defined;
        system(row.get(FieldRole.SYSTEM, SYSTEMS));
        RowValue history = row.get(FieldRole.HISTORY, Turns.HISTORY);
        if (history != null && !history.isEmpty()) {
            list(history);
        }
        boolean prefersFields =
                preferredForm == Talk.Form.FIELDS || row.mapped().get(FieldRole.PROMPT) != null;
        RowValue list = row.object().node().isArray()
                ? row.object()
                : row.get(FieldRole.MESSAGES, prefersFields ? List.of() : LISTS);
        RowValue question = row.get(
                FieldRole.PROMPT,
                preferredForm == null || preferredForm == Talk.Form.FIELDS ? Turns.QUESTIONS : List.of());
        RowValue input = row.get(FieldRole.INPUT, Turns.INPUTS);
        boolean hasQuestion = question != null || input != null;
        if (list != null && (!hasQuestion || row.isMapped(FieldRole.MESSAGES) || holdsTurns(list))) {
            isList = true;
            list(list);
            return true;
        }
        if (hasQuestion) {
            form = Talk.Form.FIELDS;
            question(row, question, input);
        }
        return hasQuestion;
    }

    /**
     * Whether a field holds conversation turns. A {@code contents} field must hold recognizable messages, because
     * outside Gemini's format it usually holds text passages.
     */
    private static boolean holdsTurns(RowValue list) {
        return MessageReader.messagesIn(list) != null
                || (!list.name().equals("contents")
                        && list.parsed().node().isArray()
                        && !list.parsed().isEmpty());
    }

    private void system(RowValue value) {
        if (value != null && !value.isEmpty()) {
            RowValue parts = value.field("parts");
            add(messages.text(parts == null ? value : parts, new Turn(Turn.SYSTEM, value.location())));
        }
    }

    private void question(RowFields row, RowValue question, RowValue input) {
        RowValue first = question == null ? input : question;
        if (first.parsed().field(LISTS) != null && holdsTurns(first.parsed().field(LISTS))) {
            // OpenAI's preference format nests messages and tools in "input"
            read(new RowFields(first.parsed(), Map.of()), null);
            return;
        }
        Turn turn = new Turn(Turn.USER, first.location());
        List<Turn> transcript = Transcript.turns(first);
        if (!transcript.isEmpty() && transcript.get(transcript.size() - 1).isEmpty()) {
            transcript.subList(0, transcript.size() - 1).forEach(this::add);
            isTranscript = true;
        } else if (MessageReader.messagesIn(first) != null || isAlternating(first, question)) {
            list(first);
        } else {
            for (RowValue part : questionParts(row, question, input)) {
                if (!part.isEmpty()) {
                    turn.appendLine(messages.text(part, new Turn(Turn.USER, "")).content(), part);
                }
            }
            add(turn);
            return;
        }
        if (first != input && input != null && !input.isEmpty()) {
            add(messages.text(input, new Turn(Turn.USER, input.location())));
        }
    }

    /** Whether the question field is a list of alternating turns, rather than text or a list of typed content parts. */
    private static boolean isAlternating(RowValue first, RowValue question) {
        return first == question
                && first.node().isArray()
                && !first.node().path(0).has("type");
    }

    /**
     * Returns the fields that make up the user message: instruction, context, input and question. A context or question
     * that another part already contains is skipped.
     */
    private static List<RowValue> questionParts(RowFields row, RowValue question, RowValue input) {
        List<RowValue> parts = new ArrayList<>();
        Stream.of(question, input).filter(part -> part != null).forEach(parts::add);
        RowValue context = row.isMapped(FieldRole.INPUT) ? null : row.object().field("context");
        if (isNew(context, parts)) {
            parts.add(parts.size() - 1, context);
        }
        boolean isInstruction = question != null
                && !row.isMapped(FieldRole.PROMPT)
                && question.name().equals("instruction");
        RowValue extraQuestion = isInstruction ? row.object().field(QUESTIONS) : null;
        if (isNew(extraQuestion, parts)) {
            parts.add(extraQuestion);
        }
        return parts;
    }

    private static boolean isNew(RowValue text, List<RowValue> parts) {
        return text != null
                && text.node().isTextual()
                && parts.stream()
                        .noneMatch(part -> part.scalar().contains(text.scalar().strip()));
    }

    /** Adds the turns of a message list or transcript. Items without a role alternate between user and assistant. */
    private void list(RowValue value) {
        RowValue list = value.parsed();
        if (MessageReader.messagesIn(value) != null && list.node().isObject()) {
            item(list, 0, true);
        } else if (list.node().isArray()) {
            List<RowValue> items = list.children();
            for (int i = 0; i < items.size(); i++) {
                item(items.get(i), i, i == items.size() - 1);
            }
        } else {
            List<Turn> transcript = Transcript.turns(value);
            if (transcript.isEmpty()) {
                throw new InvalidConversation(
                        InvalidConversation.Cause.NO_CONVERSATION,
                        value.location(),
                        "is " + list.kind(),
                        "a list of messages");
            }
            transcript.forEach(this::add);
        }
    }

    private void item(RowValue item, int number, boolean isLast) {
        if (item.node().isArray()) {
            list(item);
        } else if (!item.node().isObject()) {
            add(messages.text(item, new Turn(number % 2 == 0 ? Turn.USER : Turn.ASSISTANT, item.location())));
        } else if (MessageReader.isMessage(item)) {
            messages.read(item).forEach(this::add);
            form = item.field(Turns.ROLES).name().equals("from") ? Talk.Form.SPEAKERS : Talk.Form.ROLES;
        } else {
            exchange(item, isLast);
        }
    }

    /**
     * Adds the turns of an object that holds a question and its answer. Only the last item of a list may lack the
     * answer.
     */
    private void exchange(RowValue item, boolean isLast) {
        RowValue question = item.field(Turns.QUESTIONS);
        RowValue input = item.field(Turns.INPUTS);
        RowValue answer = item.field(Turns.ANSWERS);
        if ((question == null && input == null) || (answer == null && !isLast)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_CONVERSATION,
                    item.location(),
                    "is not a message" + RowFields.names(item),
                    "role and content, or a question and its answer");
        }
        system(item.field(SYSTEMS));
        question(new RowFields(item, Map.of()), question, input);
        if (answer != null) {
            answer(answer, false).forEach(this::add);
            messages.flag(item, turns.get(turns.size() - 1));
        }
    }

    /**
     * Parses an answer field into turns, without adding them to this dialogue. The field may hold text, a message, or a
     * conversation that ends with the answer.
     *
     * @param isPair whether the field belongs to a preference pair. If so, a string that encodes a conversation is
     *     always parsed. In SFT, such a string is the literal answer if it has user turns and does not repeat the
     *     prompt.
     */
    List<Turn> answer(RowValue value, boolean isPair) {
        Dialogue nested = new Dialogue(messages);
        if (MessageReader.messagesIn(value) != null
                || (isPair && !Transcript.turns(value).isEmpty())) {
            nested.list(value);
            if (isPair || !value.node().isTextual() || !hasUser(nested.turns) || isRepeatedIn(nested.turns)) {
                return nested.turns();
            }
        }
        if (value.node().size() > 1 && value.node().path(0).isValueNode()) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    value.location(),
                    "is a list of " + value.node().size() + " values",
                    "one answer; data.fields can name one, such as " + value.location() + ".0");
        }
        Turn turn = new Turn(Turn.ASSISTANT, value.location());
        return List.of(
                isTranscript && value.node().isTextual()
                        ? turn.append(value.scalar().strip(), value)
                        : messages.text(value, turn));
    }

    static boolean hasUser(List<Turn> turns) {
        return turns.stream().anyMatch(turn -> turn.is(Turn.USER));
    }

    private boolean isRepeatedIn(List<Turn> others) {
        return !turns.isEmpty()
                && others.stream().anyMatch(other -> other.message()
                        .equals(turns.get(turns.size() - 1).message()));
    }

    private void add(Turn turn) {
        Turn last = turns.isEmpty() ? null : turns.get(turns.size() - 1);
        if (last == null || !last.is(Turn.ASSISTANT) || !turn.is(Turn.ASSISTANT)) {
            turns.add(turn);
        } else if (!last.absorb(turn)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.TWO_ANSWERS,
                    turn.location(),
                    "is an answer that follows an answer",
                    "a question between them, or one answer");
        }
    }

    /** The turns so far, without empty system messages. */
    List<Turn> turns() {
        List<Turn> all = new ArrayList<>(turns);
        all.removeIf(turn -> turn.is(Turn.SYSTEM) && turn.isEmpty());
        return all;
    }

    Talk.Form form() {
        return form;
    }

    /** Whether the turns came from a list of messages, which may hold the answer too. */
    boolean isList() {
        return isList;
    }

    /** Marks the tool definitions as used and returns them, or returns null if there are none. */
    JsonNode keepTools() {
        if (tools == null) {
            return null;
        }
        tools.use(Use.TOOLS, "");
        return tools.parsed().node();
    }
}
