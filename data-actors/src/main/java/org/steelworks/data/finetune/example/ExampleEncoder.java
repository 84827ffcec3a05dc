package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec.LossScope;
import org.steelworks.core.spec.ExamplesSpec.OverlengthPolicy;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.example.ChatEncoder.Encoded;
import org.steelworks.data.finetune.row.ChatMarkers;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldUse;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.sample.UnlearnableAnswer;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;
import org.steelworks.text.tokens.TokenizerDifference;

/** Encodes input rows as tokens with a loss mask. Thread-safe. */
final class ExampleEncoder {
    /** Limits the row data passed to a reward, because all samples of a run are padded to the longest. */
    static final int MAX_ROW_BYTES = 1 << 14;

    static final String INVALID_REFERENCE_ANSWER = "answer key that the reward cannot read";

    static final String UNSPLITTABLE_TURN = "answer that cannot be derived from the chat template";

    private final RowReader reader;
    private final Tokenizer tokenizer;
    private final ChatEncoder chatEncoder;
    private final AnswerKeyRule answers;
    private final LossScope lossScope;
    private final int maxTokens;
    private final int vocabSize;
    private final OverlengthPolicy overlengthPolicy;
    private final boolean needsAnswer;
    private final boolean takesBarePrompts;
    private final ChatMarkers markers;

    /** Empty without an environment. */
    private final Optional<EpisodeRow.Template> episodeTemplate;

    /** A valid example with its location and field usage, which every outcome includes. */
    private record Row(RawLine line, Example example, List<FieldUse> uses, String chatMarker) {
        RowOutcome skipped(RowOutcome.SkipReason cause, int length) {
            return new RowOutcome.Skipped(line.number(), example.format(), cause, length, uses);
        }

        RowOutcome used(List<List<int[]>> samples, String fields, int length, List<RowOutcome.Note> notes) {
            return new RowOutcome.Used(
                    line.number(),
                    example.format(),
                    samples,
                    fields,
                    QuestionHash.of(example, line.number()),
                    example.variesWithSeed(),
                    length,
                    notes,
                    uses,
                    chatMarker);
        }
    }

    /** @param lossScope which parts of a conversation contribute to the loss */
    ExampleEncoder(
            RowsRequest request,
            Tokenizer tokenizer,
            ChatEncoder chatEncoder,
            ChatTemplateText template,
            LossScope lossScope) {
        RunKind kind = request.objective().kind();
        this.reader = new RowReader(request.examples(), kind, request.referenceAnswerRule());
        this.tokenizer = tokenizer;
        this.chatEncoder = chatEncoder;
        this.answers = request.referenceAnswerRule();
        this.lossScope = lossScope;
        this.vocabSize = request.vocabSize();
        this.maxTokens = kind.readsPromptsOnly() ? request.objective().grpo().promptTokens() : request.sequenceLength();
        this.overlengthPolicy = request.examples().tooLong();
        this.takesBarePrompts = request.examples().takesBarePrompts();
        this.needsAnswer =
                kind.hasRewards() && request.objective().grpo().command().isEmpty() && !answers.hasEnvironment();
        this.episodeTemplate = answers.hasEnvironment()
                ? Optional.of(EpisodeRow.Template.of(request.examples(), template))
                : Optional.empty();
        this.markers = request.examples().specialInText().equals("token")
                ? ChatMarkers.COMMON
                : new ChatMarkers(tokenizer.specialTokens().byText().keySet());
    }

    RowOutcome outcome(RawLine line) {
        try {
            RowOutcome outcome = reader.read(line, (example, value) -> outcome(line, example, value));
            return outcome instanceof RowOutcome.Used used && tokenizer.largestId() >= vocabSize
                    ? checkEmbeddings(line, used)
                    : outcome;
        } catch (UnlearnableAnswer e) {
            return new RowOutcome.Invalid(
                    line.number(),
                    UNSPLITTABLE_TURN,
                    "",
                    "the chat template does not show what the model must generate, because " + e.getMessage()
                            + "; correct the template, or set data.template to plain",
                    "",
                    RecordParser.excerpt(line));
        } catch (RefusedConversation | UnknownConstruct e) {
            return new RowOutcome.Invalid(
                    line.number(),
                    "refused by the chat template",
                    "",
                    "the model's chat template does not take this conversation (" + e.getMessage() + ")",
                    "a conversation that it takes, or another data.template",
                    RecordParser.excerpt(line));
        }
    }

    /** A tokenizer may end with tokens that the model lacks ({@link Tokenizer#largestTextId}). */
    private RowOutcome checkEmbeddings(RawLine line, RowOutcome.Used used) {
        OptionalInt lacking = used.samples().stream()
                .flatMap(List::stream)
                .flatMapToInt(Arrays::stream)
                .map(MarkedToken::id)
                .filter(id -> id >= vocabSize)
                .findFirst();
        if (lacking.isEmpty()) {
            return used;
        }
        return new RowOutcome.Invalid(
                line.number(),
                "token without an embedding",
                "",
                "the row or the chat template has the token "
                        + TokenizerDifference.quoted(tokenizer.decode(new int[] {lacking.getAsInt()}, false))
                        + " with the id " + lacking.getAsInt() + ", but the model has vocab_size " + vocabSize
                        + "; resize its embeddings, or remove the token from the text or from tokenizer_config.json",
                "",
                RecordParser.excerpt(line));
    }

    private RowOutcome outcome(RawLine line, Example example, RowValue value) {
        Function<BiPredicate<Use, String>, Row> row = isRendered -> new Row(
                line,
                example,
                value.uses((use, text) -> use == Use.LOSS ? lossScope != LossScope.ALL : isRendered.test(use, text)),
                markers.firstIn(example));
        if (example.undesirable()) {
            return row.apply((use, text) -> true).skipped(RowOutcome.SkipReason.UNDESIRABLE, 0);
        }
        if (example instanceof Example.Supervised answered) {
            List<Boolean> lossFlags = answered.lossFlags();
            if (lossScope == LossScope.LAST_ANSWER ? !lossFlags.get(lossFlags.size() - 1) : !lossFlags.contains(true)) {
                return row.apply((use, text) -> true).skipped(RowOutcome.SkipReason.NOT_FLAGGED, 0);
            }
            Encoded encoded = encode(answered.conversation(), lossFlags);
            RowOutcome outcome = conversationOutcome(row.apply(encoded.isRendered()), answered, encoded);
            if (!takesBarePrompts || !(outcome instanceof RowOutcome.Skipped)) {
                return outcome;
            }
            // The student replaces the last answer, so only the prompt has to fit.
            List<ChatMessage> messages = answered.conversation().messages();
            return barePrompt(row, answered.conversation().withMessages(messages.subList(0, messages.size() - 1)));
        }
        if (example instanceof Example.Pair pair) {
            Encoded chosen = encodeWithLossOnLastAnswer(withAnswer(pair.conversation(), pair.chosen()));
            Encoded rejected = encodeWithLossOnLastAnswer(withAnswer(pair.conversation(), pair.rejected()));
            BiPredicate<Use, String> isRendered = (use, text) -> use == Use.CALL_ID
                    ? chosen.isRendered().or(rejected.isRendered()).test(use, text)
                    : chosen.isRendered().and(rejected.isRendered()).test(use, text);
            return pair(row.apply(isRendered), pair, List.of(toSingleTurn(chosen), toSingleTurn(rejected)));
        }
        if (takesBarePrompts) {
            return barePrompt(row, example.conversation());
        }
        if (example.conversation().messages().stream().noneMatch(ExampleReader::isQuestion)) {
            // Only an environment's first observation completes this prompt.
            return prompt(row.apply((use, text) -> true), (Example.Prompt) example, new int[0]);
        }
        Encoded encoded = chatEncoder.encodePrompt(example.conversation());
        return prompt(
                row.apply(encoded.isRendered()),
                (Example.Prompt) example,
                EncodedTurn.concatenate(encoded.samples().get(0)));
    }

    /** Encodes a generation prompt as an SFT example without targets. */
    private RowOutcome barePrompt(Function<BiPredicate<Use, String>, Row> rowOf, ParsedConversation prompt) {
        Encoded encoded = chatEncoder.encodePrompt(prompt);
        int[] tokens = turnsWithLossMask(encoded.samples().get(0));
        Row row = rowOf.apply(encoded.isRendered());
        return tokens.length >= maxTokens
                ? row.skipped(RowOutcome.SkipReason.NO_ROOM, tokens.length)
                : row.used(List.of(List.of(tokens)), null, tokens.length, List.of(RowOutcome.Note.BARE_PROMPT));
    }

    private Encoded encode(ParsedConversation dialog, List<Boolean> lossFlags) {
        return lossScope == LossScope.LAST_ANSWER
                ? encodeWithLossOnLastAnswer(dialog)
                : chatEncoder.encodeConversation(dialog, lossFlags, lossScope == LossScope.ALL, maxTokens);
    }

    private Encoded encodeWithLossOnLastAnswer(ParsedConversation dialog) {
        List<Boolean> lossFlags = new ArrayList<>(
                Collections.nCopies(ChatEncoder.answerIndexes(dialog.messages()).size(), false));
        if (lossFlags.isEmpty()) {
            throw new RefusedConversation("no question comes before the answer");
        }
        lossFlags.set(lossFlags.size() - 1, true);
        return chatEncoder.encodeConversation(dialog, lossFlags, true, maxTokens);
    }

    private RowOutcome conversationOutcome(Row row, Example.Supervised example, Encoded encoded) {
        List<List<EncodedTurn>> samples = encoded.samples();
        int length = encoded.length();
        List<RowOutcome.Note> notes = notes(example);
        if (encoded.omitsText()) {
            notes.add(RowOutcome.Note.OMITTED);
        }
        if (length > maxTokens) {
            samples = switch (overlengthPolicy) {
                case DROP -> List.of();
                case CUT -> cut(example);
                case LLAMA_FACTORY -> TruncationRule.samples(samples, maxTokens, lossScope == LossScope.LAST_ANSWER);
            };
            notes.add(RowOutcome.Note.CUT);
        }
        if (samples.isEmpty()) {
            return row.skipped(RowOutcome.SkipReason.TOO_LONG, length);
        }
        List<List<int[]>> rows = samples.stream()
                .map(this::turnsWithLossMask)
                .filter(tokens -> countLossTokens(tokens) > 0)
                .map(tokens -> List.of(tokens))
                .toList();
        if (rows.size() > 1) {
            notes.add(RowOutcome.Note.SPLIT);
        }
        return rows.isEmpty()
                ? row.skipped(RowOutcome.SkipReason.NOTHING_LEARNT, length)
                : row.used(rows, null, length, notes);
    }

    private static List<RowOutcome.Note> notes(Example.Supervised example) {
        List<RowOutcome.Note> notes = new ArrayList<>();
        if (example.leadingAnswers() > 0) {
            notes.add(RowOutcome.Note.UNASKED);
        }
        if (example.droppedTrailingMessages() > 0) {
            notes.add(RowOutcome.Note.UNANSWERED);
        }
        if (example.lossFlags().contains(false)) {
            notes.add(RowOutcome.Note.UNFLAGGED);
        }
        return notes;
    }

    /** Truncates the example. Returns no samples if it cannot be made to fit. */
    private List<List<EncodedTurn>> cut(Example.Supervised example) {
        ParsedConversation dialog = example.conversation();
        Function<List<ChatMessage>, Encoded> encoder =
                messages -> encode(dialog.withMessages(messages), example.lossFlags());
        ConversationTruncator cut = new ConversationTruncator(
                tokenizer, maxTokens, messages -> encoder.apply(messages).length());
        return (lossScope == LossScope.LAST_ANSWER
                        ? cut.truncateLeft(dialog.messages())
                        : cut.truncateRight(dialog.messages()))
                .map(encoder)
                .map(Encoded::samples)
                .orElse(List.of());
    }

    private int[] turnsWithLossMask(List<EncodedTurn> turns) {
        int[] tokens = new int[EncodedTurn.length(turns)];
        int position = 0;
        for (EncodedTurn turn : turns) {
            position = appendWithLossMask(tokens, position, turn.promptIds(), lossScope == LossScope.ALL);
            position = appendWithLossMask(tokens, position, turn.targetIds(), turn.includedInLoss());
        }
        return tokens;
    }

    private static int appendWithLossMask(int[] tokens, int from, int[] ids, boolean hasLoss) {
        int position = from;
        for (int id : ids) {
            tokens[position++] = hasLoss ? MarkedToken.target(id) : MarkedToken.context(id);
        }
        return position;
    }

    /** Counts the tokens with a loss. The first token is excluded, since nothing predicts it. */
    static int countLossTokens(int[] tokens) {
        int count = 0;
        for (int i = 1; i < tokens.length; i++) {
            count += MarkedToken.isTarget(tokens[i]) ? 1 : 0;
        }
        return count;
    }

    private RowOutcome pair(Row row, Example.Pair pair, List<EncodedTurn> untruncated) {
        if (pair.chosen()
                .withInlineReasoning()
                .text()
                .equals(pair.rejected().withInlineReasoning().text())) {
            return row.skipped(RowOutcome.SkipReason.EQUAL_ANSWERS, 0);
        }
        List<ChatMessage> all = withAnswer(withAnswer(pair.conversation(), pair.chosen()), pair.rejected())
                .messages();
        List<EncodedTurn> sides = untruncated;
        int length = maxLength(sides);
        if (length > maxTokens) {
            ConversationTruncator truncator = new ConversationTruncator(
                    tokenizer, maxTokens, messages -> maxLength(sides(pair.conversation(), messages)));
            sides = switch (overlengthPolicy) {
                case DROP -> List.of();
                case CUT ->
                    truncator
                            .truncateLeft(all)
                            .map(kept -> sides(pair.conversation(), kept))
                            .orElse(List.of());
                case LLAMA_FACTORY -> TruncationRule.truncatePair(sides.get(0), sides.get(1), maxTokens);
            };
        }
        if (sides.isEmpty()) {
            return row.skipped(RowOutcome.SkipReason.TOO_LONG, length);
        }
        int[] chosenTokens = withLossMask(sides.get(0));
        int[] rejectedTokens = withLossMask(sides.get(1));
        if (countLossTokens(chosenTokens) == 0 || countLossTokens(rejectedTokens) == 0) {
            return row.skipped(RowOutcome.SkipReason.NOTHING_LEARNT, length);
        }
        return Arrays.equals(chosenTokens, rejectedTokens)
                ? row.skipped(RowOutcome.SkipReason.EQUAL_ANSWERS, length)
                : row.used(
                        List.of(List.of(chosenTokens, rejectedTokens)),
                        null,
                        length,
                        length > maxTokens ? List.of(RowOutcome.Note.CUT) : List.of());
    }

    /**
     * Encodes the chosen and rejected sequences of a preference pair.
     *
     * @param messages the prompt messages, followed by the chosen answer and the rejected answer
     */
    private List<EncodedTurn> sides(ParsedConversation dialog, List<ChatMessage> messages) {
        int chosenIndex = messages.size() - 2;
        ParsedConversation prompt = dialog.withMessages(messages.subList(0, chosenIndex));
        return messages.subList(chosenIndex, chosenIndex + 2).stream()
                .map(answer -> toSingleTurn(encodeWithLossOnLastAnswer(withAnswer(prompt, answer))))
                .toList();
    }

    private static int maxLength(List<EncodedTurn> sides) {
        return Math.max(sides.get(0).length(), sides.get(1).length());
    }

    private static ParsedConversation withAnswer(ParsedConversation dialog, ChatMessage answer) {
        List<ChatMessage> messages = new ArrayList<>(dialog.messages());
        messages.add(answer);
        return dialog.withMessages(messages);
    }

    /**
     * Converts an encoded conversation to a single turn, whose target is the last answer and whose prompt is everything
     * before it.
     */
    private static EncodedTurn toSingleTurn(Encoded answered) {
        List<EncodedTurn> turns = answered.samples().get(0);
        int last = turns.size() - 1;
        while (turns.get(last).targetIds().length == 0) {
            last--;
        }
        EncodedTurn answer = turns.get(last);
        int[] earlier = EncodedTurn.concatenate(turns.subList(0, last));
        return new EncodedTurn(EncodedTurn.join(List.of(earlier, answer.promptIds())), answer.targetIds());
    }

    private static int[] withLossMask(EncodedTurn turn) {
        int[] tokens = new int[turn.length()];
        appendWithLossMask(tokens, appendWithLossMask(tokens, 0, turn.promptIds(), false), turn.targetIds(), true);
        return tokens;
    }

    private RowOutcome prompt(Row row, Example.Prompt prompt, int[] tokens) {
        ObjectNode fields = prompt.fields();
        JsonNode referenceAnswer = fields.path("answer");
        if (needsAnswer
                && !referenceAnswer.isContainerNode()
                && (referenceAnswer.isNull() || referenceAnswer.asText().isBlank())) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_ANSWER,
                    "answer",
                    "is missing",
                    "the right answer, which the reward compares with; data.fields.answer names another field");
        }
        String problem = answers.validationError(fields);
        if (!problem.isEmpty()) {
            return new RowOutcome.Invalid(
                    row.line().number(),
                    INVALID_REFERENCE_ANSWER,
                    "answer",
                    problem,
                    "",
                    RecordParser.excerpt(row.line()));
        }

        ObjectNode stored = answers.toStoredForm(needsAnswer ? fields : prompt.programInput());
        boolean isEpisode = episodeTemplate.isPresent();
        String json = (isEpisode
                        ? new EpisodeRow(prompt.conversation().messages(), episodeTemplate).addTo(stored)
                        : stored)
                .toString();
        if (tokens.length > maxTokens) {
            return row.skipped(RowOutcome.SkipReason.LONG_PROMPT, tokens.length);
        }
        int bytes = fields.toString().getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_ROW_BYTES) {
            return new RowOutcome.Invalid(
                    row.line().number(),
                    "row longer than " + MAX_ROW_BYTES + " bytes",
                    "",
                    "its fields have " + bytes + " bytes, but at most " + MAX_ROW_BYTES
                            + " reach the reward. Keep large"
                            + " data, such as tests, in files that the reward program or the environment reads by an id",
                    "",
                    RecordParser.excerpt(row.line()));
        }
        return row.used(
                List.of(List.of(tokens)),
                json,
                tokens.length,
                isEpisode ? List.of(RowOutcome.Note.EPISODE) : List.of());
    }
}
