package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.shard.foreign.ArrayRule;
import org.steelworks.data.shard.foreign.IdSample;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.foreign.TokenColumn;

/** Turns the rows of a column of token ids into documents. Thread-safe. */
record IdRowEncoder(TokenColumn column, RowLayout layout, int vocabularySize) {

    /** Reads the file's first rows to decide their layout. */
    static IdRowEncoder of(PackInput input, TokenMarks marks, int vocabularySize) throws IOException {
        TokenColumn column = input.column().orElseThrow();
        List<int[]> rows = new ArrayList<>();
        long tokens = 0;
        try (RecordSource records = input.records().records()) {
            for (int i = 0; i < RowLayoutRule.PROBE_ROWS && tokens < RowLayoutRule.PROBE_TOKENS; i++) {
                RawLine line = records.next();
                if (line == null) {
                    break;
                }
                TokenColumn.Row row = column.parse(line);
                int[] ids = row.ids() == null ? new int[0] : attended(row, row.ids());
                tokens += ids.length;
                if (ids.length > 0) {
                    rows.add(ids);
                }
            }
        } catch (MalformedRecord e) {
            // Encoding refuses the row, and knows its position.
            rows.clear();
        }
        if (ArrayRule.isMask(new IdSample(rows, false))) {
            throw new InvalidTokens(
                    DisplayName.of(input.file().path()) + ": its column " + DisplayName.of(column.name())
                            + " holds a mask instead of the token ids of text; name the column of the ids with --text-field");
        }
        return new IdRowEncoder(column, RowLayoutRule.decide(rows, marks), vocabularySize);
    }

    /** Returns the values at the positions that the row's attention mask keeps. */
    private static int[] attended(TokenColumn.Row row, int[] values) {
        return row.mask() == null ? values : positions(row).map(i -> values[i]).toArray();
    }

    private static IntStream positions(TokenColumn.Row row) {
        return IntStream.range(0, row.ids().length).filter(i -> row.mask() == null || row.mask()[i] != 0);
    }

    PackBatch.Row encode(RawLine line) {
        TokenColumn.Row row;
        try {
            row = column.parse(line);
        } catch (MalformedRecord e) {
            String advice =
                    line.problem().isEmpty() ? JsonRow.advice(new String(line.bytes(), StandardCharsets.UTF_8)) : "";
            return new PackBatch.Refused(
                    line.number(), e.getMessage() + (advice.isEmpty() ? "; copy or write the file again" : advice));
        }
        if (row.ids() == null) {
            return new PackBatch.Rejected(
                    line.number(), "the record has no " + column.name(), RecordParser.excerpt(line), false);
        }
        int[] ids = attended(row, row.ids());
        RowLayout.Span text = layout.text(ids, 0, ids.length);
        for (int i = text.from(); i < text.to(); i++) {
            if (ids[i] < 0 || ids[i] >= vocabularySize) {
                return new PackBatch.Refused(
                        line.number(),
                        "at position " + positions(row).toArray()[i] + " of " + column.name() + ", "
                                + InvalidTokens.unknownId(Integer.toString(ids[i]), vocabularySize));
            }
        }
        boolean masked = row.lossMasks().stream().anyMatch(mask -> excludesText(attended(row, mask), ids, text));
        return layout.document(line.number(), ids, text, row.ids().length - (text.to() - text.from()), masked);
    }

    /** Collators also mask every padding id, and shifted labels mask the last position. */
    private boolean excludesText(int[] lossMask, int[] ids, RowLayout.Span text) {
        for (int i = text.from(); i < Math.min(text.to(), ids.length - 1); i++) {
            if (lossMask[i] == 0
                    && ids[i] != layout.pad()
                    && ids[i] != layout.marks().pad()) {
                return true;
            }
        }
        return false;
    }
}
