package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.InvalidConversation;

/**
 * Parses a row's bytes into an example. This part of encoding needs no tokenizer. Thread-safe.
 *
 * @param spec if it takes bare prompts, an SFT row without an answer is read as an {@link Example.Prompt}
 */
record RowReader(ExamplesSpec spec, ExampleReader reader, AnswerKeyRule referenceAnswerRule) {
    RowReader(ExamplesSpec spec, RunKind kind, AnswerKeyRule referenceAnswerRule) {
        this(
                spec,
                new ExampleReader(
                        kind,
                        ExampleFormat.form(spec.format()),
                        new FieldMap(spec.fields()),
                        referenceAnswerRule.hasEnvironment()),
                referenceAnswerRule);
    }

    /** Reads a row without encoding it. The consumer gets its example, unless that is labelled as undesirable. */
    RowOutcome readUsable(RawLine line, Consumer<Example> onUsable) {
        return read(line, (example, row) -> {
            if (example.undesirable()) {
                return new RowOutcome.Skipped(
                        line.number(),
                        example.format(),
                        RowOutcome.SkipReason.UNDESIRABLE,
                        0,
                        row.uses((use, text) -> true));
            }
            onUsable.accept(example);
            return RowOutcome.Used.withoutTokens(line.number(), example, row);
        });
    }

    /**
     * Reads a held-out row for a report. Returns empty if it is invalid or has a column of tools. Tools in a system
     * message stay text, because stored answers refer to these rows by position.
     */
    Optional<Example> readWithoutTools(RawLine line) {
        List<Example> found = new ArrayList<>();
        read(line, (example, row) -> {
            if (example.conversation().tools() == null) {
                found.add(example);
            } else if (!hasToolsColumn(row)) {
                Map<FieldRole, String> fields = new HashMap<>(spec.fields());
                fields.put(FieldRole.TOOLS, "");
                ExampleReader asText = new ExampleReader(reader.kind(), reader.form(), new FieldMap(fields));
                ExampleSplit.example(new RowReader(spec, asText, referenceAnswerRule), line)
                        .ifPresent(found::add);
            }
            return null;
        });
        return found.stream().findFirst();
    }

    private static boolean hasToolsColumn(RowValue row) {
        return row.uses((use, text) -> true).stream().anyMatch(field -> field.use() == Use.TOOLS);
    }

    /** @param onExample computes the outcome for a valid example and its row */
    RowOutcome read(RawLine line, BiFunction<Example, RowValue, RowOutcome> onExample) {
        JsonRow json = JsonRow.of(line, ReadingRules.CORRECTED, ExampleReader::isBareList);
        if (json.object() == null) {
            return new RowOutcome.Invalid(
                    line.number(),
                    line.problem().isEmpty() ? "no JSON object" : "unreadable row",
                    "",
                    json.problem(),
                    "a JSON object",
                    RecordParser.excerpt(line));
        }
        try {
            ParsedRow parsed = parse(json.object());
            RowValue row = parsed.row();
            Example example = parsed.example();
            if (example instanceof Example.Prompt prompt) {
                referenceAnswerRule.inputFields(prompt.fields()).forEach(row::markAsRewardInput);
            }
            return onExample.apply(example, row);
        } catch (InvalidConversation e) {
            return new RowOutcome.Invalid(line.number(), e, RecordParser.excerpt(line));
        }
    }

    /** An example, and the row in which its reader has marked the values that it used. */
    private record ParsedRow(Example example, RowValue row) {
        static ParsedRow of(JsonNode json, ExampleReader reader) {
            RowValue row = RowValue.of(json);
            return new ParsedRow(reader.read(row), row);
        }
    }

    private ParsedRow parse(JsonNode json) {
        try {
            ParsedRow parsed = ParsedRow.of(json, reader);
            boolean endsWithQuestion =
                    parsed.example() instanceof Example.Supervised answered && answered.droppedTrailingMessages() > 0;
            return endsWithQuestion && spec.takesBarePrompts() ? asPrompt(json).orElse(parsed) : parsed;
        } catch (InvalidConversation e) {
            boolean mayLackAnswer =
                    e.kind() == InvalidConversation.Cause.NO_ANSWER || e.kind() == InvalidConversation.Cause.EMPTY;
            if (spec.onPolicy() == null || !mayLackAnswer) {
                throw e;
            }
            ParsedRow prompt = asPrompt(json).orElseThrow(() -> e);
            if (!spec.takesBarePrompts()) {
                throw new InvalidConversation(
                        InvalidConversation.Cause.NO_ANSWER,
                        "the record",
                        "is a prompt without an answer",
                        "an answer, or distill.on_policy: 1, with which the student samples every answer");
            }
            return prompt;
        }
    }

    private Optional<ParsedRow> asPrompt(JsonNode json) {
        try {
            return Optional.of(ParsedRow.of(json, new ExampleReader(RunKind.GRPO, reader.form(), reader.fields())));
        } catch (InvalidConversation notAPrompt) {
            // The caller has the more specific finding about the row.
            return Optional.empty();
        }
    }
}
