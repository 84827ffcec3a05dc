package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.data.shard.ProvenanceFile;

/**
 * Packs examples into rows by first fit. When too many rows are open, the oldest is emitted. Deterministic for a given
 * input order.
 */
final class RowPacker {
    private static final int MAX_OPEN_ROWS = 256;

    /** A packed row without padding, and the source location of each of its examples. */
    @SuppressWarnings("ArrayRecordComponent")
    record Row(int[] tokens, List<ProvenanceFile.Source> sources) {}

    /** A partly filled row. */
    private static final class OpenRow {
        private final int[] tokens;
        private final List<ProvenanceFile.Source> sources = new ArrayList<>();
        private int usedTokens;

        /** The used tokens, and the room that is kept for sampled answers. */
        private int reservedTokens;

        OpenRow(int length) {
            this.tokens = new int[length];
        }

        void add(int[] example, int size, ProvenanceFile.Source source) {
            sources.add(source);
            reservedTokens += size;
            System.arraycopy(example, 0, tokens, usedTokens, example.length);
            // The first token has no loss, because the tokens before it belong to another example.
            tokens[usedTokens] = MarkedToken.withExampleStart(MarkedToken.context(MarkedToken.id(example[0])));
            usedTokens += example.length;
        }

        Row row() {
            return new Row(Arrays.copyOf(tokens, usedTokens), sources);
        }
    }

    private final int length;
    private final List<OpenRow> openRows = new ArrayList<>();

    /** @param length the number of tokens per row */
    RowPacker(int length) {
        this.length = length;
    }

    /**
     * Adds an example. Returns a finished row, or null.
     *
     * @param answerTokens the room to keep for an answer that the example gets later, as far as a row has it
     */
    Row add(int[] example, int answerTokens, ProvenanceFile.Source source) {
        int size = example.length + Math.min(answerTokens, length - example.length);
        for (OpenRow row : openRows) {
            if (length - row.reservedTokens >= size) {
                row.add(example, size, source);
                return null;
            }
        }
        OpenRow row = new OpenRow(length);
        row.add(example, size, source);
        openRows.add(row);
        return openRows.size() > MAX_OPEN_ROWS ? openRows.remove(0).row() : null;
    }

    /** Removes and returns the open rows, in order. */
    List<Row> flush() {
        List<Row> rows = openRows.stream().map(OpenRow::row).toList();
        openRows.clear();
        return rows;
    }
}
