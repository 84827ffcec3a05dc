package org.steelworks.data.finetune.example;

import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.InvalidConversation;

/** Parses a row's bytes into an example. This part of encoding needs no tokenizer. Thread-safe. */
record RowReader(ExampleReader reader, AnswerKeyRule referenceAnswerRule) {
    RowReader(ExamplesSpec spec, RunKind kind, AnswerKeyRule referenceAnswerRule) {
        this(
                new ExampleReader(kind, ExampleFormat.form(spec.format()), new FieldMap(spec.fields())),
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
            RowValue row = RowValue.of(json.object());
            Example example = reader.read(row);
            if (example instanceof Example.Prompt prompt) {
                referenceAnswerRule.inputFields(prompt.fields()).forEach(row::markAsRewardInput);
            }
            return onExample.apply(example, row);
        } catch (InvalidConversation e) {
            return new RowOutcome.Invalid(line.number(), e, RecordParser.excerpt(line));
        }
    }
}
