package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.Talk;
import org.steelworks.text.chat.Turns;

/**
 * Parses rows into examples, and marks the values that were used. Thread-safe.
 *
 * @param kind the kind of run, which determines whether conversations, pairs or prompts are needed
 * @param form the conversation form to use if a row has several, or null to detect it
 */
public record ExampleReader(RunKind kind, Talk.Form form, FieldMap fields) {
    private static final List<String> CHOSEN = List.of(
            "chosen", "chosen_response", "chosen_messages", "chosen_answer", "response_chosen", "preferred_output");
    private static final List<String> REJECTED = List.of(
            "rejected",
            "rejected_response",
            "rejected_messages",
            "rejected_answer",
            "response_rejected",
            "non_preferred_output");
    private static final List<String> LABELS = List.of("kto_tag", "label");
    private static final String ANSWER = "answer";
    private static final List<String> KEYS = List.of("ground_truth", "final_answer", "expected_answer");

    /** Whether a row is a list of messages without an object around it. */
    public static boolean isBareList(JsonNode row) {
        return row.isArray() && row.path(0).isObject();
    }

    /** Whether a JSON value is a single message, which cannot be a row. */
    public static boolean isMessage(JsonNode value) {
        RowValue item = RowValue.of(value);
        return MessageReader.isKnownMessage(item)
                && item.field(Turns.LISTS) == null
                && item.field(Turns.ANSWERS) == null;
    }

    public static boolean isAnswer(ChatMessage message) {
        return message.role().equals(Turn.ASSISTANT);
    }

    public static boolean isQuestion(ChatMessage message) {
        return !isAnswer(message) && !message.role().equals(Turn.SYSTEM);
    }

    /** @throws InvalidConversation if the row is not a valid example for this kind of run */
    public Example read(RowValue value) {
        RowFields row = new RowFields(value, fields.values(value));
        boolean readsReasoning =
                !row.isMapped(FieldRole.REASONING) || row.mapped().get(FieldRole.REASONING) != null;
        Dialogue dialogue =
                new Dialogue(new MessageReader(readsReasoning, kind != RunKind.DPO && kind != RunKind.GRPO));
        boolean hasQuestion = dialogue.read(row, form);
        RowValue chosen = row.get(FieldRole.CHOSEN, CHOSEN);
        RowValue rejected = row.get(FieldRole.REJECTED, REJECTED);
        if (kind == RunKind.DPO) {
            return pair(row, dialogue, chosen, rejected);
        }
        boolean isPair = chosen != null && !chosen.isEmpty() && (rejected != null || row.isMapped(FieldRole.CHOSEN));
        if (kind != RunKind.GRPO && isPair && !row.isMapped(FieldRole.ANSWER)) {
            return answers(
                    dialogue, completed(dialogue, dialogue.turns(), chosen, true), ExampleFormat.PREFERENCE, false);
        }
        if (!hasQuestion && kind != RunKind.GRPO && (form == null || form == Talk.Form.FIELDS)) {
            throw missingColumn(row);
        }
        if (!hasQuestion) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_CONVERSATION,
                    "the record",
                    "has no conversation among its fields" + RowFields.names(value),
                    "messages, conversations, or instruction with output; data.fields maps other names");
        }
        return kind == RunKind.GRPO
                ? prompt(row, dialogue)
                : answers(
                        dialogue,
                        answered(row, dialogue),
                        ExampleFormat.of(dialogue.form()),
                        isUndesirable(row, dialogue));
    }

    /** Creates the error for a row that has neither a prompt nor messages. */
    private static InvalidConversation missingColumn(RowFields row) {
        String names = RowFields.names(row.object());
        return row.get(FieldRole.ANSWER, Turns.ANSWERS) == null
                ? new InvalidConversation(
                        InvalidConversation.Cause.NO_ANSWER,
                        "the record",
                        "has no answer and no prompt among its fields" + names,
                        "question with answer, instruction with output, or messages; data.fields.prompt and"
                                + " data.fields.answer name other fields")
                : new InvalidConversation(
                        InvalidConversation.Cause.NO_QUESTION,
                        "the record",
                        "has no prompt among its fields" + names,
                        "a text in instruction, prompt or question; data.fields.prompt names another field");
    }

    /**
     * Returns the row's turns with its answer field appended. If a message list already ends with an answer, that field
     * is ignored unless {@code data.fields} maps it.
     */
    private static List<Turn> answered(RowFields row, Dialogue dialogue) {
        List<Turn> turns = dialogue.turns();
        RowValue answer = row.get(FieldRole.ANSWER, Turns.ANSWERS);
        boolean hasAnswer = answer != null && !answer.isEmpty();
        boolean needsAnswer = !endsWithAnswer(turns) && (hasAnswer || !dialogue.isList());
        if (needsAnswer && answer == null) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "the record",
                    "has no answer among its fields" + RowFields.names(row.object()),
                    "a text in output, response or answer; data.fields.answer names another field");
        }
        if (needsAnswer || (hasAnswer && (!dialogue.isList() || row.isMapped(FieldRole.ANSWER)))) {
            turns = completed(dialogue, turns, answer, false);
        }
        if (endsWithAnswer(turns)) {
            last(turns)
                    .addReasoning(
                            row.get(FieldRole.REASONING, dialogue.isList() ? List.of() : MessageReader.REASONING));
        }
        return turns;
    }

    /**
     * Whether the row's KTO label marks it as undesirable. Outside KTO layouts, labels of 0 and 1 are ignored, because
     * they are probably class indices.
     */
    private static boolean isUndesirable(RowFields row, Dialogue dialogue) {
        RowValue label = row.get(FieldRole.LABEL, LABELS);
        if (label == null || label.isEmpty()) {
            return false;
        }
        boolean isExplicit = row.isMapped(FieldRole.LABEL) || label.name().equals("kto_tag");
        Optional<Boolean> desirable = LossFlags.parseBoolean(label);
        if (desirable.isEmpty() && isExplicit) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.PARTIAL_LOSS, label.location(), "is " + label.excerpt(), "true or false");
        }
        boolean isKto = isExplicit || dialogue.isList() || row.object().field("completion") != null;
        if (desirable.isEmpty()
                || (!isKto && Character.isDigit(label.scalar().strip().charAt(0)))) {
            return false;
        }
        label.use(Use.LABEL);
        return !desirable.get();
    }

    /**
     * Builds an SFT example. Only answers that follow a question are trained on, and messages after the last answer are
     * dropped.
     */
    private static Example answers(Dialogue dialogue, List<Turn> turns, ExampleFormat format, boolean undesirable) {
        int end = turns.size();
        while (end > 0 && !turns.get(end - 1).is(Turn.ASSISTANT)) {
            end--;
        }
        if (end == 0) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "the conversation",
                    "has no answer",
                    "an assistant message after a user message");
        }
        List<Boolean> trained = new ArrayList<>();
        int unasked = 0;
        boolean hasQuestion = false;
        for (Turn turn : turns.subList(0, end)) {
            hasQuestion |= turn.is(Turn.USER) || turn.is(Turn.TOOL);
            if (turn.is(Turn.ASSISTANT) && hasQuestion) {
                trained.add(turn.isTrained());
            } else if (turn.is(Turn.ASSISTANT)) {
                unasked++;
            }
        }
        if (!hasQuestion) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_QUESTION,
                    "the conversation",
                    "has no question in front of an answer",
                    "a message of the user before one of the assistant");
        }
        Talk talk = kept(dialogue, turns.subList(0, end), Use.ANSWER);
        return new Example.Answers(talk, format, trained, unasked, turns.size() - end, undesirable);
    }

    /**
     * Builds a preference pair. If there is no chosen field, the row's regular answer is used as the chosen one, as in
     * ms-swift.
     */
    private static Example pair(RowFields row, Dialogue dialogue, RowValue chosen, RowValue rejected) {
        if (rejected == null || (chosen == null && !Dialogue.hasUser(dialogue.turns()))) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    chosen == null && rejected != null ? "chosen" : "rejected",
                    "is not among the fields" + RowFields.names(row.object()),
                    "a pair of answers; data.fields.chosen and data.fields.rejected map other names");
        }
        List<Turn> chosenTurns =
                chosen == null ? answered(row, dialogue) : completed(dialogue, dialogue.turns(), chosen, true);
        if (!endsWithAnswer(chosenTurns)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "chosen",
                    "is missing",
                    "an answer: a text, a message or a conversation");
        }
        List<Turn> prompt = withoutLast(chosenTurns);
        List<Turn> rejectedTurns = completed(dialogue, prompt, rejected, true);
        if (!messages(prompt).equals(messages(withoutLast(rejectedTurns)))) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.OTHER_PROMPT,
                    rejected.location(),
                    "answers \"" + lastText(withoutLast(rejectedTurns)) + "\", and chosen answers \"" + lastText(prompt)
                            + "\"",
                    "two answers to one prompt");
        }
        ChatMessage preferred = keep(last(chosenTurns), Use.CHOSEN);
        ChatMessage other = keep(last(rejectedTurns), Use.REJECTED);
        withoutLast(rejectedTurns).forEach(turn -> turn.keep(Use.PROMPT));
        return new Example.Pair(kept(dialogue, prompt, Use.PROMPT), ExampleFormat.PREFERENCE, preferred, other);
    }

    /**
     * Returns the prompt followed by the answer in {@code field}. If the field holds the whole conversation, it
     * replaces the prompt.
     */
    private static List<Turn> completed(Dialogue dialogue, List<Turn> prompt, RowValue field, boolean isPair) {
        List<Turn> answerTurns = dialogue.answer(field, isPair);
        if (!endsWithAnswer(answerTurns)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    field.location(),
                    "does not end with an answer",
                    "a last message of the assistant");
        }
        List<Turn> all = new ArrayList<>(prompt);
        if (Dialogue.hasUser(answerTurns) && (isPair || repeats(answerTurns, prompt))) {
            Set<ChatMessage> repeated = new HashSet<>(messages(answerTurns));
            prompt.stream().filter(turn -> repeated.contains(turn.message())).forEach(turn -> turn.keep(Use.PROMPT));
            all.removeIf(turn -> !turn.is(Turn.SYSTEM) || answerTurns.get(0).is(Turn.SYSTEM));
        } else if (prompt.stream().allMatch(turn -> turn.is(Turn.SYSTEM))) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_QUESTION,
                    "the record",
                    "has no prompt",
                    "one in prompt, instruction or messages, or in both answers");
        } else if (endsWithAnswer(prompt) && answerTurns.get(0).is(Turn.ASSISTANT)) {
            if (!last(prompt).message().equals(answerTurns.get(0).message())) {
                throw new InvalidConversation(
                        InvalidConversation.Cause.TWO_ANSWERS,
                        field.location(),
                        "follows a prompt that ends with an answer",
                        "a prompt that ends with a question");
            }
            all.remove(all.size() - 1).keep(Use.ANSWER);
        }
        all.addAll(answerTurns);
        return all;
    }

    private static boolean repeats(List<Turn> answerTurns, List<Turn> prompt) {
        return !prompt.isEmpty() && messages(answerTurns).contains(last(prompt).message());
    }

    private static Example prompt(RowFields row, Dialogue dialogue) {
        List<Turn> turns = dialogue.turns();
        // A final assistant message serves as the reference answer.
        Turn referenceTurn = endsWithAnswer(turns) ? turns.remove(turns.size() - 1) : null;
        if (turns.stream().noneMatch(turn -> turn.is(Turn.USER) || turn.is(Turn.TOOL))) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_QUESTION,
                    "the record",
                    "has no question",
                    "a message of the user in its prompt");
        }
        Talk talk = kept(dialogue, turns, Use.PROMPT);
        ObjectNode fields =
                row.object().node() instanceof ObjectNode all ? all.deepCopy() : JsonNodeFactory.instance.objectNode();
        fields.put("prompt", lastText(turns));
        if (fields.path(ANSWER).isNumber() && row.object().at(ANSWER).isNull()) {
            fields.putNull(ANSWER);
        }
        RowValue key = key(row);
        boolean isSample = key == null && !row.isMapped(FieldRole.ANSWER);
        key = isSample ? row.object().field(Turns.ANSWERS) : key;
        if (key != null && MessageReader.messagesIn(key) != null) {
            List<Turn> answer = dialogue.answer(key, true);
            referenceTurn = endsWithAnswer(answer) ? last(answer) : null;
        } else if (key != null && !key.isEmpty()) {
            referenceTurn = null;
            key.use(Use.KEY);
            boolean hasExponent =
                    key.node().isNumber() && !key.scalar().equals(key.node().asText());
            fields.set(ANSWER, hasExponent ? fields.textNode(key.scalar()) : key.node());
        } else if (!isSample) {
            referenceTurn = null;
            fields.remove(ANSWER);
        }
        if (referenceTurn != null) {
            referenceTurn.keep(Use.KEY);
            fields.put(ANSWER, referenceTurn.content());
        }
        boolean undesirable = (isSample || row.isMapped(FieldRole.LABEL)) && isUndesirable(row, dialogue);
        return new Example.Prompt(talk, ExampleFormat.PROMPT, fields, undesirable);
    }

    /** Returns the row's explicit reference answer (ground truth) field, or null if it has none. */
    private static RowValue key(RowFields row) {
        RowValue answer = row.get(FieldRole.ANSWER, List.of(ANSWER));
        if (row.isMapped(FieldRole.ANSWER) || (answer != null && !answer.isEmpty())) {
            return answer;
        }
        RowValue nested = row.object().at("reward_model.ground_truth");
        return nested != null && !nested.isEmpty() ? nested : row.object().field(KEYS);
    }

    private static Talk kept(Dialogue dialogue, List<Turn> turns, Use answers) {
        return new Talk(
                turns.stream().map(turn -> keep(turn, answers)).toList(), dialogue.keepTools(), dialogue.form());
    }

    private static ChatMessage keep(Turn turn, Use answer) {
        if (turn.isEmpty() && !turn.is(Turn.TOOL)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.EMPTY,
                    turn.location(),
                    "is empty",
                    turn.is(Turn.ASSISTANT) ? "the text of an answer" : "the text of a message");
        }
        return turn.keep(answer);
    }

    private static boolean endsWithAnswer(List<Turn> turns) {
        return !turns.isEmpty() && last(turns).is(Turn.ASSISTANT);
    }

    private static List<ChatMessage> messages(List<Turn> turns) {
        return turns.stream().map(Turn::message).toList();
    }

    private static List<Turn> withoutLast(List<Turn> turns) {
        return turns.subList(0, turns.size() - 1);
    }

    private static Turn last(List<Turn> turns) {
        return turns.get(turns.size() - 1);
    }

    private static String lastText(List<Turn> turns) {
        return turns.isEmpty() ? "" : last(turns).message().text();
    }
}
