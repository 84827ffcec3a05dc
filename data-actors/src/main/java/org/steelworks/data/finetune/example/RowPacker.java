package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.data.shard.SourceFile;

/**
 * Puts several examples into a row, each into the first row that has room for it. A bounded number of rows is open; the oldest one
 * makes room for another. The same examples in the same order give the same rows.
 */
final class RowPacker {
    private static final int OPEN = 256;

    /** A row without padding, and the records of its examples. */
    @SuppressWarnings("ArrayRecordComponent")
    record Row(int[] tokens, List<SourceFile.Source> sources) {}

    /** A row with what is in it so far. */
    private static final class Open {
        private final int[] tokens;
        private final List<SourceFile.Source> sources = new ArrayList<>();
        private int used;

        Open(int length) {
            this.tokens = new int[length];
        }

        void add(int[] example, SourceFile.Source source) {
            sources.add(source);
            System.arraycopy(example, 0, tokens, used, example.length);
            // what comes before it in the row is of another example: nobody could foresee its first token
            tokens[used] = MarkedToken.beginning(MarkedToken.read(MarkedToken.id(example[0])));
            used += example.length;
        }

        Row row() {
            return new Row(Arrays.copyOf(tokens, used), sources);
        }
    }

    private final int length;
    private final List<Open> open = new ArrayList<>();

    /** @param length tokens of a row */
    RowPacker(int length) {
        this.length = length;
    }

    /** Takes an example; gives a row that is done, or null. */
    Row add(int[] example, SourceFile.Source source) {
        for (Open row : open) {
            if (length - row.used >= example.length) {
                row.add(example, source);
                return null;
            }
        }
        Open row = new Open(length);
        row.add(example, source);
        open.add(row);
        return open.size() > OPEN ? open.remove(0).row() : null;
    }

    /** The rows that are still open, in order. */
    List<Row> rest() {
        List<Row> rows = open.stream().map(Open::row).toList();
        open.clear();
        return rows;
    }
}
