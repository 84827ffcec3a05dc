package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiPredicate;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec.Learn;
import org.steelworks.core.spec.ExamplesSpec.TooLong;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldUse;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.Talk;
import org.steelworks.text.chat.WrongTurn;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.Tokenizer;

/** Makes marked tokens of the rows of a file. Safe for any thread. */
final class ExampleCoder {
    /** Longest row that a reward is given: all samples of a run have the length of the longest. */
    static final int MAX_ROW_BYTES = 1 << 14;

    static final String UNREADABLE_KEY = "answer key that the reward cannot read";

    private final RowReader reader;
    private final Tokenizer tokenizer;
    private final ChatCoder chat;
    private final AnswerKeyRule answers;
    private final Learn learn;
    private final int longest;
    private final TooLong tooLong;
    private final boolean needsAnswer;

    /** A valid example's place and fields, which all of its outcomes carry. */
    private record Row(RawLine line, Example example, List<FieldUse> uses) {
        Outcome leftOut(Outcome.Cause cause, int length) {
            return new Outcome.LeftOut(line.number(), example.format(), cause, length, uses);
        }

        Outcome used(List<int[]> rows, String fields, int length, List<Outcome.Note> notes) {
            return new Outcome.Used(
                    line.number(), example.format(), rows, fields, question(example.talk()), length, notes, uses);
        }
    }

    /** @param learn which parts of a conversation are learnt */
    ExampleCoder(RowsRequest request, Tokenizer tokenizer, ChatCoder chat, Learn learn) {
        RunKind kind = request.objective().kind();
        this.reader = new RowReader(request.examples(), kind, request.answers());
        this.tokenizer = tokenizer;
        this.chat = chat;
        this.answers = request.answers();
        this.learn = learn;
        this.longest = kind == RunKind.GRPO ? request.objective().grpo().promptTokens() : request.sequenceLength();
        this.tooLong = request.examples().tooLong();
        this.needsAnswer =
                kind == RunKind.GRPO && request.objective().grpo().command().isEmpty();
    }

    Outcome outcome(RawLine line) {
        try {
            return reader.read(line, (example, value) -> outcome(new Row(line, example, value.uses(writes(example)))));
        } catch (RefusedConversation | UnknownConstruct e) {
            return new Outcome.SetAside(
                    line.number(),
                    "refused by the chat template",
                    "",
                    "the model's chat template does not take this conversation (" + e.getMessage() + ")",
                    "a conversation that it takes, or another data.template",
                    RecordParser.excerpt(line));
        }
    }

    private BiPredicate<Use, String> writes(Example example) {
        BiPredicate<Use, String> written = example instanceof Example.Pair pair
                ? chat.writes(with(pair.talk(), pair.chosen())).or(chat.writes(with(pair.talk(), pair.rejected())))
                : chat.writes(example.talk());
        return (use, text) -> use == Use.LOSS ? learn != Learn.ALL : written.test(use, text);
    }

    private Outcome outcome(Row row) {
        if (row.example().undesirable()) {
            return row.leftOut(Outcome.Cause.UNDESIRABLE, 0);
        }
        if (row.example() instanceof Example.Answers conversation) {
            return conversation(row, conversation);
        }
        return row.example() instanceof Example.Pair pair
                ? pair(row, pair)
                : prompt(row, (Example.Prompt) row.example());
    }

    private Outcome conversation(Row row, Example.Answers example) {
        Talk talk = example.talk();
        List<Boolean> trained = example.trained();
        boolean lastOnly = learn == Learn.LAST_ANSWER;
        if (lastOnly ? !trained.get(trained.size() - 1) : !trained.contains(true)) {
            return row.leftOut(Outcome.Cause.NOT_FLAGGED, 0);
        }
        List<CodedTurn> turns = flagged(chat.turns(talk), trained);
        int length = length(turns);
        List<Outcome.Note> notes = notes(example);
        if (length > longest) {
            if (tooLong == TooLong.LLAMA_FACTORY) {
                turns = CutRule.cut(turns, longest, lastOnly);
            } else {
                turns = tooLong == TooLong.CUT ? cut(example, lastOnly) : List.of();
            }
            notes.add(Outcome.Note.CUT);
        }
        if (turns.isEmpty()) {
            return row.leftOut(Outcome.Cause.TOO_LONG, length);
        }
        int[] tokens = marked(turns);
        return learnt(tokens) == 0
                ? row.leftOut(Outcome.Cause.NOTHING_LEARNT, length)
                : row.used(List.of(tokens), null, length, notes);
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

    /** No turns if the example cannot be made to fit. */
    private List<CodedTurn> cut(Example.Answers example, boolean lastOnly) {
        Talk talk = example.talk();
        TextCut cut = new TextCut(tokenizer, longest, messages -> length(chat.turns(talk.with(messages))));
        return (lastOnly ? cut.keepingEnd(talk.messages()) : cut.keepingStart(talk.messages()))
                .map(messages -> {
                    List<CodedTurn> turns = chat.turns(talk.with(messages));
                    // the last answer is flagged for training, and no other has a loss
                    return lastOnly
                            ? turns
                            : flagged(
                                    turns,
                                    example.trained().stream()
                                            .limit(targets(turns))
                                            .toList());
                })
                .orElse(List.of());
    }

    /** @param trained one for each answer that follows a question */
    private static List<CodedTurn> flagged(List<CodedTurn> turns, List<Boolean> trained) {
        if (!trained.contains(false)) {
            return turns;
        }
        if (targets(turns) != trained.size()) {
            throw new RefusedConversation("it omits or joins answers, so their loss flags cannot be applied");
        }
        Iterator<Boolean> flags = trained.iterator();
        return turns.stream()
                .map(turn ->
                        turn.target().length == 0 ? turn : new CodedTurn(turn.source(), turn.target(), flags.next()))
                .toList();
    }

    private static int targets(List<CodedTurn> turns) {
        return (int) turns.stream().filter(turn -> turn.target().length > 0).count();
    }

    private static int length(List<CodedTurn> turns) {
        return turns.stream().mapToInt(CodedTurn::length).sum();
    }

    private int[] marked(List<CodedTurn> turns) {
        int last = turns.size() - 1;
        while (last > 0 && turns.get(last).target().length == 0) {
            last--;
        }
        int[] tokens = new int[length(turns)];
        int at = 0;
        for (int i = 0; i < turns.size(); i++) {
            at = mark(tokens, at, turns.get(i).source(), learn == Learn.ALL);
            at = mark(
                    tokens,
                    at,
                    turns.get(i).target(),
                    turns.get(i).trained() && (learn != Learn.LAST_ANSWER || i == last));
        }
        return tokens;
    }

    private static int mark(int[] tokens, int from, int[] ids, boolean learnt) {
        int at = from;
        for (int id : ids) {
            tokens[at++] = learnt ? MarkedToken.learnt(id) : MarkedToken.read(id);
        }
        return at;
    }

    /** Nothing comes before the first token that it could be learnt from. */
    static int learnt(int[] tokens) {
        int learnt = 0;
        for (int i = 1; i < tokens.length; i++) {
            learnt += MarkedToken.isLearnt(tokens[i]) ? 1 : 0;
        }
        return learnt;
    }

    private Outcome pair(Row row, Example.Pair pair) {
        if (pair.chosen().text().equals(pair.rejected().text())) {
            return row.leftOut(Outcome.Cause.EQUAL_ANSWERS, 0);
        }
        List<ChatMessage> all =
                with(with(pair.talk(), pair.chosen()), pair.rejected()).messages();
        List<CodedTurn> sides = sides(pair.talk(), all);
        int length = longer(sides);
        if (length > longest) {
            TextCut cut = new TextCut(tokenizer, longest, messages -> longer(sides(pair.talk(), messages)));
            sides = switch (tooLong) {
                case DROP -> List.of();
                case CUT ->
                    cut.keepingEnd(all).map(kept -> sides(pair.talk(), kept)).orElse(List.of());
                case LLAMA_FACTORY -> CutRule.pair(sides.get(0), sides.get(1), longest);
            };
        }
        if (sides.isEmpty()) {
            return row.leftOut(Outcome.Cause.TOO_LONG, length);
        }
        int[] better = marked(sides.get(0));
        int[] worse = marked(sides.get(1));
        if (learnt(better) == 0 || learnt(worse) == 0) {
            return row.leftOut(Outcome.Cause.NOTHING_LEARNT, length);
        }
        return Arrays.equals(better, worse)
                ? row.leftOut(Outcome.Cause.EQUAL_ANSWERS, length)
                : row.used(
                        List.of(better, worse), null, length, length > longest ? List.of(Outcome.Note.CUT) : List.of());
    }

    /** @param messages a prompt, the chosen answer and the rejected answer */
    private List<CodedTurn> sides(Talk talk, List<ChatMessage> messages) {
        int answers = messages.size() - 2;
        Talk prompt = talk.with(messages.subList(0, answers));
        return List.of(answered(prompt, messages.get(answers)), answered(prompt, messages.get(answers + 1)));
    }

    private static int longer(List<CodedTurn> sides) {
        return Math.max(sides.get(0).length(), sides.get(1).length());
    }

    private static Talk with(Talk talk, ChatMessage answer) {
        List<ChatMessage> messages = new ArrayList<>(talk.messages());
        messages.add(answer);
        return talk.with(messages);
    }

    /** The whole conversation before the answer is read. */
    private CodedTurn answered(Talk talk, ChatMessage answer) {
        List<CodedTurn> turns = chat.turns(with(talk, answer));
        if (targets(turns) == 0) {
            throw new RefusedConversation("it omits the answer");
        }
        int last = turns.size() - 1;
        while (turns.get(last).target().length == 0) {
            last--;
        }
        TokenList source = new TokenList();
        for (CodedTurn turn : turns.subList(0, last)) {
            source.add(turn.source()).add(turn.target());
        }
        return new CodedTurn(
                source.add(turns.get(last).source()).take(), turns.get(last).target());
    }

    private static int[] marked(CodedTurn turn) {
        int[] tokens = new int[turn.length()];
        mark(tokens, mark(tokens, 0, turn.source(), false), turn.target(), true);
        return tokens;
    }

    private Outcome prompt(Row row, Example.Prompt prompt) {
        ObjectNode fields = prompt.fields();
        JsonNode key = fields.path("answer");
        if (needsAnswer
                && !key.isContainerNode()
                && (key.isNull() || key.asText().isBlank())) {
            throw new WrongTurn(
                    WrongTurn.Cause.NO_ANSWER,
                    "answer",
                    "is missing",
                    "the right answer, which the reward compares with; data.fields.answer names another field");
        }
        String problem = answers.problem(fields);
        if (!problem.isEmpty()) {
            return new Outcome.SetAside(
                    row.line().number(), UNREADABLE_KEY, "answer", problem, "", RecordParser.excerpt(row.line()));
        }
        int[] tokens = chat.prompt(prompt.talk());
        String json = answers.stored(fields).toString();
        if (tokens.length > longest) {
            return row.leftOut(Outcome.Cause.LONG_PROMPT, tokens.length);
        }
        return json.getBytes(StandardCharsets.UTF_8).length > MAX_ROW_BYTES
                ? row.leftOut(Outcome.Cause.LONG_ROW, tokens.length)
                : row.used(List.of(tokens), json, tokens.length, List.of());
    }

    /** Of its first question: who asks the same in another way or goes on in another way asks the same. */
    static long question(Talk talk) {
        return talk.messages().stream()
                .filter(ExampleReader::isQuestion)
                .findFirst()
                .map(message -> QuestionHash.of(message.text()))
                .orElseThrow();
    }
}
