package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec.Learn;
import org.steelworks.core.spec.ExamplesSpec.TooLong;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.example.ChatEncoder.Encoded;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldUse;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.Talk;
import org.steelworks.text.chat.sample.UnlearnableAnswer;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.Tokenizer;

/** Encodes input rows as tokens with a loss mask. Thread-safe. */
final class ExampleEncoder {
    /** Limits the row data passed to a reward, because all samples of a run are padded to the longest. */
    static final int MAX_ROW_BYTES = 1 << 14;

    static final String UNREADABLE_KEY = "answer key that the reward cannot read";

    static final String UNLEARNABLE = "answer that cannot be derived from the chat template";

    private final RowReader reader;
    private final Tokenizer tokenizer;
    private final ChatEncoder chat;
    private final AnswerKeyRule answers;
    private final Learn learn;
    private final int maxTokens;
    private final TooLong tooLong;
    private final boolean needsAnswer;

    /** A valid example with its location and field usage, which every outcome includes. */
    private record Row(RawLine line, Example example, List<FieldUse> uses) {
        Outcome leftOut(Outcome.Cause cause, int length) {
            return new Outcome.Skipped(line.number(), example.format(), cause, length, uses);
        }

        Outcome used(List<List<int[]>> samples, String fields, int length, List<Outcome.Note> notes) {
            return new Outcome.Used(
                    line.number(), example.format(), samples, fields, question(example.talk()), length, notes, uses);
        }
    }

    /** @param learn which parts of a conversation contribute to the loss */
    ExampleEncoder(RowsRequest request, Tokenizer tokenizer, ChatEncoder chat, Learn learn) {
        RunKind kind = request.objective().kind();
        this.reader = new RowReader(request.examples(), kind, request.answers());
        this.tokenizer = tokenizer;
        this.chat = chat;
        this.answers = request.answers();
        this.learn = learn;
        this.maxTokens = kind == RunKind.GRPO ? request.objective().grpo().promptTokens() : request.sequenceLength();
        this.tooLong = request.examples().tooLong();
        this.needsAnswer =
                kind == RunKind.GRPO && request.objective().grpo().command().isEmpty();
    }

    Outcome outcome(RawLine line) {
        try {
            return reader.read(line, (example, value) -> outcome(line, example, value));
        } catch (UnlearnableAnswer e) {
            return new Outcome.Invalid(
                    line.number(),
                    UNLEARNABLE,
                    "",
                    "the chat template does not show what the model must generate, because " + e.getMessage()
                            + "; correct the template, or set data.template to plain",
                    "",
                    RecordParser.excerpt(line));
        } catch (RefusedConversation | UnknownConstruct e) {
            return new Outcome.Invalid(
                    line.number(),
                    "refused by the chat template",
                    "",
                    "the model's chat template does not take this conversation (" + e.getMessage() + ")",
                    "a conversation that it takes, or another data.template",
                    RecordParser.excerpt(line));
        }
    }

    private Outcome outcome(RawLine line, Example example, RowValue value) {
        Function<BiPredicate<Use, String>, Row> row = writes -> new Row(
                line,
                example,
                value.uses((use, text) -> use == Use.LOSS ? learn != Learn.ALL : writes.test(use, text)));
        if (example.undesirable()) {
            return row.apply((use, text) -> true).leftOut(Outcome.Cause.UNDESIRABLE, 0);
        }
        if (example instanceof Example.Answers answered) {
            List<Boolean> trained = answered.trained();
            if (learn == Learn.LAST_ANSWER ? !trained.get(trained.size() - 1) : !trained.contains(true)) {
                return row.apply((use, text) -> true).leftOut(Outcome.Cause.NOT_FLAGGED, 0);
            }
            Encoded coded = encode(answered.talk(), trained);
            return conversation(row.apply(coded.writes()), answered, coded);
        }
        if (example instanceof Example.Pair pair) {
            Encoded chosen = lastAnswer(with(pair.talk(), pair.chosen()));
            Encoded rejected = lastAnswer(with(pair.talk(), pair.rejected()));
            BiPredicate<Use, String> writes = (use, text) -> use == Use.CALL_ID
                    ? chosen.writes().or(rejected.writes()).test(use, text)
                    : chosen.writes().and(rejected.writes()).test(use, text);
            return pair(row.apply(writes), pair, List.of(side(chosen), side(rejected)));
        }
        Encoded coded = chat.prompt(example.talk());
        return prompt(
                row.apply(coded.writes()),
                (Example.Prompt) example,
                EncodedTurn.joined(coded.samples().get(0)));
    }

    private Encoded encode(Talk talk, List<Boolean> trained) {
        return learn == Learn.LAST_ANSWER
                ? lastAnswer(talk)
                : chat.conversation(talk, trained, learn == Learn.ALL, maxTokens);
    }

    private Encoded lastAnswer(Talk talk) {
        List<Boolean> trained = new ArrayList<>(
                Collections.nCopies(ChatEncoder.answers(talk.messages()).size(), false));
        if (trained.isEmpty()) {
            throw new RefusedConversation("no question comes before the answer");
        }
        trained.set(trained.size() - 1, true);
        return chat.conversation(talk, trained, true, maxTokens);
    }

    private Outcome conversation(Row row, Example.Answers example, Encoded coded) {
        List<List<EncodedTurn>> samples = coded.samples();
        int length = coded.length();
        List<Outcome.Note> notes = notes(example);
        if (coded.omitsText()) {
            notes.add(Outcome.Note.OMITTED);
        }
        if (length > maxTokens) {
            samples = switch (tooLong) {
                case DROP -> List.of();
                case CUT -> cut(example);
                case LLAMA_FACTORY -> CutRule.samples(samples, maxTokens, learn == Learn.LAST_ANSWER);
            };
            notes.add(Outcome.Note.CUT);
        }
        if (samples.isEmpty()) {
            return row.leftOut(Outcome.Cause.TOO_LONG, length);
        }
        List<List<int[]>> rows = samples.stream()
                .map(this::markedTurns)
                .filter(tokens -> countLossTokens(tokens) > 0)
                .map(tokens -> List.of(tokens))
                .toList();
        if (rows.size() > 1) {
            notes.add(Outcome.Note.SPLIT);
        }
        return rows.isEmpty() ? row.leftOut(Outcome.Cause.NOTHING_LEARNT, length) : row.used(rows, null, length, notes);
    }

    private static List<Outcome.Note> notes(Example.Answers example) {
        List<Outcome.Note> notes = new ArrayList<>();
        if (example.unasked() > 0) {
            notes.add(Outcome.Note.UNASKED);
        }
        if (example.unanswered() > 0) {
            notes.add(Outcome.Note.UNANSWERED);
        }
        if (example.trained().contains(false)) {
            notes.add(Outcome.Note.UNFLAGGED);
        }
        return notes;
    }

    /** Truncates the example. Returns no samples if it cannot be made to fit. */
    private List<List<EncodedTurn>> cut(Example.Answers example) {
        Talk talk = example.talk();
        Function<List<ChatMessage>, Encoded> encoder = messages -> encode(talk.with(messages), example.trained());
        TextCut cut = new TextCut(
                tokenizer, maxTokens, messages -> encoder.apply(messages).length());
        return (learn == Learn.LAST_ANSWER ? cut.keepingEnd(talk.messages()) : cut.keepingStart(talk.messages()))
                .map(encoder)
                .map(Encoded::samples)
                .orElse(List.of());
    }

    private int[] markedTurns(List<EncodedTurn> turns) {
        int[] tokens = new int[EncodedTurn.length(turns)];
        int at = 0;
        for (EncodedTurn turn : turns) {
            at = mark(tokens, at, turn.source(), learn == Learn.ALL);
            at = mark(tokens, at, turn.target(), turn.trained());
        }
        return tokens;
    }

    private static int mark(int[] tokens, int from, int[] ids, boolean hasLoss) {
        int at = from;
        for (int id : ids) {
            tokens[at++] = hasLoss ? MarkedToken.target(id) : MarkedToken.read(id);
        }
        return at;
    }

    /** Counts the tokens with a loss. The first token is excluded, since nothing predicts it. */
    static int countLossTokens(int[] tokens) {
        int count = 0;
        for (int i = 1; i < tokens.length; i++) {
            count += MarkedToken.isTarget(tokens[i]) ? 1 : 0;
        }
        return count;
    }

    private Outcome pair(Row row, Example.Pair pair, List<EncodedTurn> uncut) {
        if (pair.chosen()
                .withInlineReasoning()
                .text()
                .equals(pair.rejected().withInlineReasoning().text())) {
            return row.leftOut(Outcome.Cause.EQUAL_ANSWERS, 0);
        }
        List<ChatMessage> all =
                with(with(pair.talk(), pair.chosen()), pair.rejected()).messages();
        List<EncodedTurn> sides = uncut;
        int length = maxLength(sides);
        if (length > maxTokens) {
            TextCut cut = new TextCut(tokenizer, maxTokens, messages -> maxLength(sides(pair.talk(), messages)));
            sides = switch (tooLong) {
                case DROP -> List.of();
                case CUT ->
                    cut.keepingEnd(all).map(kept -> sides(pair.talk(), kept)).orElse(List.of());
                case LLAMA_FACTORY -> CutRule.pair(sides.get(0), sides.get(1), maxTokens);
            };
        }
        if (sides.isEmpty()) {
            return row.leftOut(Outcome.Cause.TOO_LONG, length);
        }
        int[] chosenTokens = marked(sides.get(0));
        int[] rejectedTokens = marked(sides.get(1));
        if (countLossTokens(chosenTokens) == 0 || countLossTokens(rejectedTokens) == 0) {
            return row.leftOut(Outcome.Cause.NOTHING_LEARNT, length);
        }
        return Arrays.equals(chosenTokens, rejectedTokens)
                ? row.leftOut(Outcome.Cause.EQUAL_ANSWERS, length)
                : row.used(
                        List.of(List.of(chosenTokens, rejectedTokens)),
                        null,
                        length,
                        length > maxTokens ? List.of(Outcome.Note.CUT) : List.of());
    }

    /**
     * Encodes the chosen and rejected sequences of a preference pair.
     *
     * @param messages the prompt messages, followed by the chosen answer and the rejected answer
     */
    private List<EncodedTurn> sides(Talk talk, List<ChatMessage> messages) {
        int answers = messages.size() - 2;
        Talk prompt = talk.with(messages.subList(0, answers));
        return messages.subList(answers, answers + 2).stream()
                .map(answer -> side(lastAnswer(with(prompt, answer))))
                .toList();
    }

    private static int maxLength(List<EncodedTurn> sides) {
        return Math.max(sides.get(0).length(), sides.get(1).length());
    }

    private static Talk with(Talk talk, ChatMessage answer) {
        List<ChatMessage> messages = new ArrayList<>(talk.messages());
        messages.add(answer);
        return talk.with(messages);
    }

    /**
     * Converts an encoded conversation to a single turn, whose target is the last answer and whose prompt is everything
     * before it.
     */
    private static EncodedTurn side(Encoded answered) {
        List<EncodedTurn> turns = answered.samples().get(0);
        int last = turns.size() - 1;
        while (turns.get(last).target().length == 0) {
            last--;
        }
        TokenList source = new TokenList();
        for (EncodedTurn turn : turns.subList(0, last)) {
            source.add(turn.source()).add(turn.target());
        }
        return new EncodedTurn(
                source.add(turns.get(last).source()).drain(), turns.get(last).target());
    }

    private static int[] marked(EncodedTurn turn) {
        int[] tokens = new int[turn.length()];
        mark(tokens, mark(tokens, 0, turn.source(), false), turn.target(), true);
        return tokens;
    }

    private Outcome prompt(Row row, Example.Prompt prompt, int[] tokens) {
        ObjectNode fields = prompt.fields();
        JsonNode key = fields.path("answer");
        if (needsAnswer
                && !key.isContainerNode()
                && (key.isNull() || key.asText().isBlank())) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "answer",
                    "is missing",
                    "the right answer, which the reward compares with; data.fields.answer names another field");
        }
        String problem = answers.problem(fields);
        if (!problem.isEmpty()) {
            return new Outcome.Invalid(
                    row.line().number(), UNREADABLE_KEY, "answer", problem, "", RecordParser.excerpt(row.line()));
        }

        String json = answers.stored(fields).toString();
        if (tokens.length > maxTokens) {
            return row.leftOut(Outcome.Cause.LONG_PROMPT, tokens.length);
        }
        return json.getBytes(StandardCharsets.UTF_8).length > MAX_ROW_BYTES
                ? row.leftOut(Outcome.Cause.LONG_ROW, tokens.length)
                : row.used(List.of(List.of(tokens)), json, tokens.length, List.of());
    }

    /** Hashes the first user turn, so that conversations with the same first turn fall in the same split. */
    static long question(Talk talk) {
        return talk.messages().stream()
                .filter(ExampleReader::isQuestion)
                .findFirst()
                .map(message -> QuestionHash.of(message.text()))
                .orElseThrow();
    }
}
