package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.Turns;

/**
 * Parses rows into examples, and marks the values that were used. Thread-safe.
 *
 * @param kind the kind of run, which determines whether conversations, pairs or prompts are needed
 * @param form the conversation form to use if a row has several, or null to detect it
 * @param hasEnvironment whether a prompt is optional, and the tools are an environment's
 */
public record ExampleReader(RunKind kind, ParsedConversation.Form form, FieldMap fields, boolean hasEnvironment) {
    private static final List<String> CHOSEN_FIELDS = List.of(
            "chosen", "chosen_response", "chosen_messages", "chosen_answer", "response_chosen", "preferred_output");
    private static final List<String> REJECTED_FIELDS = List.of(
            "rejected",
            "rejected_response",
            "rejected_messages",
            "rejected_answer",
            "response_rejected",
            "non_preferred_output");
    private static final List<String> LABEL_FIELDS = List.of("kto_tag", "label");
    private static final String ANSWER = "answer";
    private static final List<String> REFERENCE_ANSWER_FIELDS =
            List.of("ground_truth", "final_answer", "expected_answer");

    /** A reader for a run without an environment. */
    public ExampleReader(RunKind kind, ParsedConversation.Form form, FieldMap fields) {
        this(kind, form, fields, false);
    }

    /** Whether a row is a list of messages without an object around it. */
    public static boolean isBareList(JsonNode row) {
        return row.isArray() && row.path(0).isObject();
    }

    /** Whether a JSON value is a single message, which cannot be a row. */
    public static boolean isMessage(JsonNode value) {
        RowValue item = RowValue.of(value);
        return MessageReader.isKnownMessage(item)
                && item.field(Turns.MESSAGE_LIST_FIELDS) == null
                && item.field(Turns.ANSWER_FIELDS) == null;
    }

    public static boolean isAnswer(ChatMessage message) {
        return message.role().equals(Turn.ASSISTANT);
    }

    public static boolean isQuestion(ChatMessage message) {
        return !isAnswer(message) && !message.role().equals(Turn.SYSTEM);
    }

    /** @throws InvalidConversation if the row is not a valid example for this kind of run */
    public Example read(RowValue value) {
        Map<FieldRole, RowValue> mapped = fields.values(value);
        if (hasEnvironment) {
            mapped.put(FieldRole.TOOLS, null);
        }
        RowFields row = new RowFields(value, mapped);
        if (!row.isMapped(FieldRole.PROMPT)) {
            MessageReader.rejectReferencedMedia(value);
        }
        boolean readsReasoning =
                !row.isMapped(FieldRole.REASONING) || row.mapped().get(FieldRole.REASONING) != null;
        TextTools tools = new TextTools(!kind.readsPromptsOnly());
        if (fields.disables(FieldRole.TOOLS)) {
            tools.turnOff();
        }
        ConversationBuilder dialogue =
                new ConversationBuilder(new MessageReader(readsReasoning, !kind.comparesAnswers()), tools);
        boolean hasQuestion = dialogue.read(row, form);
        RowValue chosen = row.get(FieldRole.CHOSEN, CHOSEN_FIELDS);
        RowValue rejected = row.get(FieldRole.REJECTED, REJECTED_FIELDS);
        if (kind.hasPairs()) {
            return preferencePair(row, dialogue, chosen, rejected);
        }
        boolean isPair = chosen != null && !chosen.isEmpty() && (rejected != null || row.isMapped(FieldRole.CHOSEN));
        if (!kind.readsPromptsOnly() && isPair && !row.isMapped(FieldRole.ANSWER)) {
            return sftExample(
                    dialogue, appendAnswer(dialogue, dialogue.turns(), chosen, true), ExampleFormat.PREFERENCE, false);
        }
        if (!hasQuestion && !kind.readsPromptsOnly() && (form == null || form == ParsedConversation.Form.FIELDS)) {
            throw missingColumn(row);
        }
        if (!hasQuestion && !hasEnvironment) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_CONVERSATION,
                    "the record",
                    "has no conversation among its fields" + RowFields.formatKeys(value),
                    "messages, conversations, or instruction with output; data.fields maps other names");
        }
        return kind.readsPromptsOnly()
                ? prompt(row, dialogue)
                : sftExample(
                        dialogue,
                        turnsWithAnswer(row, dialogue),
                        ExampleFormat.of(dialogue.form()),
                        isUndesirable(row, dialogue));
    }

    /** Creates the error for a row that has neither a prompt nor messages. */
    private static InvalidConversation missingColumn(RowFields row) {
        String names = RowFields.formatKeys(row.row());
        return row.get(FieldRole.ANSWER, Turns.ANSWER_FIELDS) == null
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
    private static List<Turn> turnsWithAnswer(RowFields row, ConversationBuilder dialogue) {
        List<Turn> turns = dialogue.turns();
        RowValue answer = row.get(FieldRole.ANSWER, Turns.ANSWER_FIELDS);
        boolean hasAnswer = answer != null && !answer.isEmpty();
        boolean needsAnswer = !endsWithAnswer(turns) && (hasAnswer || !dialogue.isMessageList());
        if (needsAnswer && answer == null) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "the record",
                    "has no answer among its fields" + RowFields.formatKeys(row.row()),
                    "a text in output, response or answer; data.fields.answer names another field");
        }
        if (needsAnswer || (hasAnswer && (!dialogue.isMessageList() || row.isMapped(FieldRole.ANSWER)))) {
            turns = appendAnswer(dialogue, turns, answer, false);
        }
        if (endsWithAnswer(turns)) {
            last(turns)
                    .addReasoning(row.get(
                            FieldRole.REASONING, dialogue.isMessageList() ? List.of() : MessageReader.REASONING));
        }
        return turns;
    }

    /**
     * Whether the row's KTO label marks it as undesirable. Outside KTO layouts, labels of 0 and 1 are ignored, because
     * they are probably class indices.
     */
    private static boolean isUndesirable(RowFields row, ConversationBuilder dialogue) {
        RowValue label = row.get(FieldRole.LABEL, LABEL_FIELDS);
        if (label == null || label.isEmpty()) {
            return false;
        }
        boolean isExplicit = row.isMapped(FieldRole.LABEL) || label.name().equals("kto_tag");
        Optional<Boolean> desirable = LossFlags.parseBoolean(label);
        if (desirable.isEmpty() && isExplicit) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.PARTIAL_LOSS, label.location(), "is " + label.excerpt(), "true or false");
        }
        boolean isKto = isExplicit || dialogue.isMessageList() || row.row().field("completion") != null;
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
    private static Example sftExample(
            ConversationBuilder dialogue, List<Turn> turns, ExampleFormat format, boolean undesirable) {
        int end = turns.size();
        while (end > 0 && !turns.get(end - 1).hasRole(Turn.ASSISTANT)) {
            end--;
        }
        if (end == 0) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "the conversation",
                    "has no answer",
                    "an assistant message after a user message");
        }
        List<Boolean> lossFlags = new ArrayList<>();
        int leadingAnswers = 0;
        boolean hasQuestion = false;
        for (Turn turn : turns.subList(0, end)) {
            hasQuestion |= turn.hasRole(Turn.USER) || turn.hasRole(Turn.TOOL);
            if (turn.hasRole(Turn.ASSISTANT) && hasQuestion) {
                lossFlags.add(turn.isIncludedInLoss());
            } else if (turn.hasRole(Turn.ASSISTANT)) {
                leadingAnswers++;
            }
        }
        if (!hasQuestion) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_QUESTION,
                    "the conversation",
                    "has no question in front of an answer",
                    "a message of the user before one of the assistant");
        }
        ParsedConversation conversation = toConversation(dialogue, turns.subList(0, end), Use.ANSWER);
        return new Example.Supervised(conversation, format, lossFlags, leadingAnswers, turns.size() - end, undesirable);
    }

    /**
     * Builds a preference pair. If there is no chosen field, the row's regular answer is used as the chosen one, as in
     * ms-swift.
     */
    private static Example preferencePair(
            RowFields row, ConversationBuilder dialogue, RowValue chosen, RowValue rejected) {
        if (rejected == null || (chosen == null && !ConversationBuilder.hasUserTurn(dialogue.turns()))) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    chosen == null && rejected != null ? "chosen" : "rejected",
                    "is not among the fields" + RowFields.formatKeys(row.row()),
                    "a pair of answers; data.fields.chosen and data.fields.rejected map other names");
        }
        List<Turn> chosenTurns = chosen == null
                ? turnsWithAnswer(row, dialogue)
                : appendAnswer(dialogue, dialogue.turns(), chosen, true);
        if (!endsWithAnswer(chosenTurns)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "chosen",
                    "is missing",
                    "an answer: a text, a message or a conversation");
        }
        List<Turn> prompt = withoutLast(chosenTurns);
        List<Turn> asked = chosenTurns.subList(0, replyStart(dialogue.turns(), chosenTurns, chosen != null));
        List<Turn> rejectedTurns = appendAnswer(dialogue, asked, rejected, true);
        if (!messages(prompt).equals(messages(withoutLast(rejectedTurns)))) {
            if (rejectedTurns.size() > asked.size()
                    && messages(asked).equals(messages(rejectedTurns.subList(0, asked.size())))) {
                throw severalMessages(chosenTurns.size() - asked.size(), rejectedTurns.size() - asked.size());
            }
            throw new InvalidConversation(
                    InvalidConversation.Cause.OTHER_PROMPT,
                    rejected.location(),
                    "answers \"" + lastText(withoutLast(rejectedTurns)) + "\", and chosen answers \"" + lastText(prompt)
                            + "\"",
                    "two answers to one prompt");
        }
        ChatMessage chosenMessage = toMessage(last(chosenTurns), Use.CHOSEN);
        ChatMessage rejectedMessage = toMessage(last(rejectedTurns), Use.REJECTED);
        withoutLast(rejectedTurns).forEach(turn -> turn.buildAndMarkUsed(Use.PROMPT));
        return new Example.Pair(
                toConversation(dialogue, prompt, Use.PROMPT), ExampleFormat.PREFERENCE, chosenMessage, rejectedMessage);
    }

    /**
     * Returns where the chosen side begins: at the first answer after the row's own prompt. If the row does not separate
     * its prompt from that side, the prompt ends with the last user message.
     *
     * @param given the turns of the row's prompt or message list
     */
    private static int replyStart(List<Turn> given, List<Turn> chosenTurns, boolean hasChosenField) {
        List<Turn> question = endsWithAnswer(given) ? withoutLast(given) : given;
        int end = -1;
        if (!question.isEmpty() && isQuestion(last(question).message()) && (hasChosenField || !endsWithAnswer(given))) {
            end = chosenTurns.indexOf(last(question));
            end = end >= 0
                    ? end
                    : messages(chosenTurns).lastIndexOf(last(question).message());
        }
        for (int i = chosenTurns.size() - 1; end < 0 && i >= 0; i--) {
            end = chosenTurns.get(i).hasRole(Turn.USER) ? i : end;
        }
        int start = end < 0 ? chosenTurns.size() - 1 : end + 1;
        while (!chosenTurns.get(start).hasRole(Turn.ASSISTANT)) {
            start++;
        }
        return start;
    }

    private static InvalidConversation severalMessages(int chosen, int rejected) {
        return new InvalidConversation(
                InvalidConversation.Cause.SEVERAL_MESSAGES,
                chosen > 1 ? "chosen" : "rejected",
                "has " + (chosen > 1 ? chosen : rejected)
                        + " messages after the prompt, and the other side does not share" + " all but the last",
                "one answer on each side; end both at the first message in which they differ, and put the messages"
                        + " before it into the prompt");
    }

    /**
     * Returns the prompt followed by the answer in {@code field}. If the field holds the whole conversation, it
     * replaces the prompt.
     */
    private static List<Turn> appendAnswer(
            ConversationBuilder dialogue, List<Turn> prompt, RowValue field, boolean isPair) {
        List<Turn> answerTurns = dialogue.answer(field, isPair);
        if (!endsWithAnswer(answerTurns)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    field.location(),
                    "does not end with an answer",
                    "a last message of the assistant");
        }
        List<Turn> all = new ArrayList<>(prompt);
        boolean continuesPrompt = answerTurns.get(0).hasRole(Turn.ASSISTANT) && ConversationBuilder.hasUserTurn(prompt);
        if (ConversationBuilder.hasUserTurn(answerTurns)
                && ((isPair && !continuesPrompt) || repeatsPrompt(answerTurns, prompt))) {
            Set<ChatMessage> repeated = new HashSet<>(messages(answerTurns));
            prompt.stream()
                    .filter(turn -> repeated.contains(turn.message()))
                    .forEach(turn -> turn.buildAndMarkUsed(Use.PROMPT));
            all.removeIf(
                    turn -> !turn.hasRole(Turn.SYSTEM) || answerTurns.get(0).hasRole(Turn.SYSTEM));
        } else if (prompt.stream().allMatch(turn -> turn.hasRole(Turn.SYSTEM))) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_QUESTION,
                    "the record",
                    "has no prompt",
                    "one in prompt, instruction or messages, or in both answers");
        } else if (endsWithAnswer(prompt) && answerTurns.get(0).hasRole(Turn.ASSISTANT)) {
            if (!last(prompt).message().equals(answerTurns.get(0).message())) {
                throw new InvalidConversation(
                        InvalidConversation.Cause.TWO_ANSWERS,
                        field.location(),
                        "follows a prompt that ends with an answer",
                        "a prompt that ends with a question");
            }
            all.remove(all.size() - 1).buildAndMarkUsed(Use.ANSWER);
        }
        all.addAll(answerTurns);
        return all;
    }

    private static boolean repeatsPrompt(List<Turn> answerTurns, List<Turn> prompt) {
        return !prompt.isEmpty() && messages(answerTurns).contains(last(prompt).message());
    }

    private Example prompt(RowFields row, ConversationBuilder dialogue) {
        List<Turn> turns = dialogue.turns();
        if (hasEnvironment && !dialogue.isMessageList()) {
            // A table has an empty cell where a row has no prompt.
            turns.removeIf(turn -> turn.hasRole(Turn.USER) && turn.isEmpty());
        }
        // A final assistant message serves as the reference answer.
        Turn referenceTurn = endsWithAnswer(turns) ? turns.remove(turns.size() - 1) : null;
        boolean hasQuestion = turns.stream().anyMatch(turn -> turn.hasRole(Turn.USER) || turn.hasRole(Turn.TOOL));
        if (!hasQuestion && !hasEnvironment) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_QUESTION,
                    "the record",
                    "has no question",
                    "a message of the user in its prompt");
        }
        ParsedConversation conversation = toConversation(dialogue, turns, Use.PROMPT);
        ObjectNode fields =
                row.row().node() instanceof ObjectNode all ? all.deepCopy() : JsonNodeFactory.instance.objectNode();
        if (hasQuestion) {
            fields.put(ProgramInput.PROMPT, lastText(turns));
        } else {
            fields.remove(ProgramInput.PROMPT);
        }
        Optional<ObjectNode> reset = hasEnvironment ? Optional.of(ResetField.read(row.row())) : Optional.empty();
        reset.ifPresent(arguments -> fields.set(EpisodeRow.RESET, arguments));
        if (fields.path(ANSWER).isNumber() && row.row().at(ANSWER).isNull()) {
            fields.putNull(ANSWER);
        }
        RowValue referenceAnswer = referenceAnswer(row);
        boolean fallsBackToSftAnswer = referenceAnswer == null && !row.isMapped(FieldRole.ANSWER);
        referenceAnswer = fallsBackToSftAnswer ? row.row().field(Turns.ANSWER_FIELDS) : referenceAnswer;
        if (referenceAnswer != null && holdsMessages(referenceAnswer)) {
            List<Turn> answer = dialogue.answer(referenceAnswer, true);
            referenceTurn = endsWithAnswer(answer) ? last(answer) : null;
        } else if (referenceAnswer != null && !referenceAnswer.isEmpty()) {
            referenceTurn = null;
            referenceAnswer.use(Use.KEY);
            boolean hasExponent = referenceAnswer.node().isNumber()
                    && !referenceAnswer.scalar().equals(referenceAnswer.node().asText());
            fields.set(ANSWER, hasExponent ? fields.textNode(referenceAnswer.scalar()) : referenceAnswer.node());
        } else if (!fallsBackToSftAnswer) {
            referenceTurn = null;
            fields.remove(ANSWER);
        }
        if (referenceTurn != null) {
            referenceTurn.buildAndMarkUsed(Use.KEY);
            fields.put(ANSWER, referenceTurn.writtenContent());
        }
        boolean undesirable = (fallsBackToSftAnswer || row.isMapped(FieldRole.LABEL)) && isUndesirable(row, dialogue);
        JsonNode answer = exactAnswer(row, referenceAnswer).orElse(fields.get(ANSWER));
        ObjectNode input = ProgramInput.of(row.row().node(), fields, answer);
        return new Example.Prompt(conversation, ExampleFormat.PROMPT, fields, input, undesirable, reset);
    }

    /** Returns a number or an empty list as the row has it. For the built-in rewards, these become text or count as missing. */
    private static Optional<JsonNode> exactAnswer(RowFields row, RowValue referenceAnswer) {
        return Stream.of(referenceAnswer(row), row.get(FieldRole.ANSWER, List.of(ANSWER)), referenceAnswer)
                .filter(value -> value != null && !value.isNull())
                .findFirst()
                .map(RowValue::node)
                .filter(value -> value.isNumber() || (value.isContainerNode() && value.isEmpty()));
    }

    /** A reference answer such as a chess move may have a key {@code from} or {@code role} without being a message. */
    private static boolean holdsMessages(RowValue answer) {
        RowValue messages = MessageReader.messagesIn(answer);
        return messages != null
                && MessageReader.isKnownMessage(
                        messages.node().isArray() ? messages.children().get(0) : messages);
    }

    /** Returns the row's explicit reference answer (ground truth) field, or null if it has none. */
    private static RowValue referenceAnswer(RowFields row) {
        RowValue answer = row.get(FieldRole.ANSWER, List.of(ANSWER));
        if (row.isMapped(FieldRole.ANSWER) || (answer != null && !answer.isEmpty())) {
            return answer;
        }
        RowValue nested = row.row().at("reward_model.ground_truth");
        return nested != null && !nested.isEmpty() ? nested : row.row().field(REFERENCE_ANSWER_FIELDS);
    }

    private static ParsedConversation toConversation(ConversationBuilder dialogue, List<Turn> turns, Use answerUse) {
        return new ParsedConversation(
                dialogue.tools().withoutToolPrompt(turns).stream()
                        .map(turn -> toMessage(turn, answerUse))
                        .toList(),
                dialogue.tools().consume(),
                dialogue.form());
    }

    private static ChatMessage toMessage(Turn turn, Use answerUse) {
        if (turn.isEmpty() && !turn.hasRole(Turn.TOOL)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.EMPTY,
                    turn.location(),
                    "is empty",
                    turn.hasRole(Turn.ASSISTANT) ? "the text of an answer" : "the text of a message");
        }
        return turn.buildAndMarkUsed(answerUse);
    }

    private static boolean endsWithAnswer(List<Turn> turns) {
        return !turns.isEmpty() && last(turns).hasRole(Turn.ASSISTANT);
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
