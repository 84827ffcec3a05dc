package org.steelworks.data.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.shard.ProvenanceWriter;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.foreign.TokenColumn;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Turns the rows of a column of token ids into documents. Thread-safe.
 *
 * @param pad the tokenizer's padding id, or its end token if it has none
 */
record IdRowEncoder(TokenColumn column, Layout layout, int eos, int pad, int vocabularySize) {
    private static final int PROBE_ROWS = 256;
    private static final int PROBE_TOKENS = 1 << 20;
    /** The label with which transformers excludes a token from the loss. */
    private static final int IGNORED_LABEL = -100;

    /** What the rows of a file are. */
    enum Layout {
        /** Documents. Only an attention mask marks padding. */
        DOCUMENTS,
        /** Documents that were padded to one length. */
        PADDED,
        /** Blocks of one length that were cut from a stream of documents, so that a row's end ends nothing. */
        BLOCKS;

        /** Decides by the first rows. Their last one may be a shorter remainder. */
        static Layout of(List<int[]> rows, int eos, int pad) {
            List<int[]> full = rows.size() > 2 ? rows.subList(0, rows.size() - 1) : rows;
            if (rows.size() < 2
                    || full.stream().anyMatch(row -> row.length != rows.get(0).length)
                    || rows.get(rows.size() - 1).length > rows.get(0).length) {
                return DOCUMENTS;
            }
            long open = full.stream()
                    .filter(row -> row[row.length - 1] != eos && row[row.length - 1] != pad)
                    .count();
            if (2 * open >= full.size() && rows.stream().anyMatch(row -> hasInnerEnd(row, eos, pad))) {
                return BLOCKS;
            }
            return rows.stream().anyMatch(row -> isPadded(row, pad)) ? PADDED : DOCUMENTS;
        }

        /** End tokens at the start of a row are padding, or serve as its begin token. */
        private static boolean hasInnerEnd(int[] row, int eos, int pad) {
            return Arrays.stream(row)
                    .dropWhile(id -> id == eos)
                    .dropWhile(id -> id != eos)
                    .anyMatch(id -> id != eos && id != pad);
        }

        /** A single such id at the end may be the end token of a document. */
        private static boolean isPadded(int[] row, int pad) {
            int last = row.length - 1;
            return last > 0 && ((row[0] == pad && row[1] == pad) || (row[last] == pad && row[last - 1] == pad));
        }
    }

    /** Reads the file's first rows to decide their layout. */
    static IdRowEncoder of(PackInput input, Tokenizer tokenizer, int eos) throws IOException {
        TokenColumn column = input.column().orElseThrow();
        List<int[]> rows = new ArrayList<>();
        long tokens = 0;
        try (RecordSource records = input.records().records()) {
            for (int i = 0; i < PROBE_ROWS && tokens < PROBE_TOKENS; i++) {
                RawLine line = records.next();
                if (line == null) {
                    break;
                }
                int[] ids = attended(column.parse(line));
                tokens += ids.length;
                if (ids.length > 0) {
                    rows.add(ids);
                }
            }
        } catch (MalformedRecord e) {
            // Encoding refuses the row, and knows its position.
            rows.clear();
        }
        int pad = tokenizer.specialTokens().pad().orElse(eos);
        return new IdRowEncoder(column, Layout.of(rows, eos, pad), eos, pad, tokenizer.vocabularySize());
    }

    private static int[] attended(TokenColumn.Row row) {
        return row.ids() == null ? new int[0] : select(row.ids(), i -> row.mask() == null || row.mask()[i] != 0);
    }

    private static int[] select(int[] ids, IntPredicate kept) {
        return IntStream.range(0, ids.length).filter(kept).map(i -> ids[i]).toArray();
    }

    PackBatch.Row encode(RawLine line) {
        TokenColumn.Row row;
        try {
            row = column.parse(line);
        } catch (MalformedRecord e) {
            return new PackBatch.Refused(line.number(), e.getMessage() + "; copy or write the file again");
        }
        if (row.ids() == null) {
            return new PackBatch.Rejected(
                    line.number(), "the record has no " + column.name(), RecordParser.excerpt(line), false);
        }
        IntPredicate kept = keptPositions(row);
        boolean hasLabels = row.labels() != null && row.labels().length == row.ids().length;
        int masked = 0;
        for (int i = 0; i < row.ids().length; i++) {
            int id = row.ids()[i];
            if (kept.test(i) && (id < 0 || id >= vocabularySize)) {
                return new PackBatch.Refused(
                        line.number(),
                        "at position " + i + " of " + column.name() + ", "
                                + InvalidTokens.unknownId(Integer.toString(id), vocabularySize));
            }
            // Collators also mask every padding id, and shifted labels mask the last position.
            boolean isText = kept.test(i) && id != pad && i < row.ids().length - 1;
            masked += hasLabels && isText && row.labels()[i] == IGNORED_LABEL ? 1 : 0;
        }
        int[] ids = select(row.ids(), kept);
        return ids.length == 0
                ? new PackBatch.Omitted(line.number(), ConversionCounts.EMPTY_DOCUMENT)
                : document(line.number(), ids, row.ids().length - ids.length, masked > 0);
    }

    private IntPredicate keptPositions(TokenColumn.Row row) {
        if (row.mask() != null || layout != Layout.PADDED) {
            return i -> row.mask() == null || row.mask()[i] != 0;
        }
        int[] ids = row.ids();
        int to = ids.length;
        while (to > 0 && ids[to - 1] == pad) {
            to--;
        }
        int from = 0;
        while (from < to && ids[from] == pad) {
            from++;
        }
        // Where the end token pads, its first copy is the document's own.
        int end = pad == eos && to > 0 ? to + 1 : to;
        int start = from;
        return i -> i >= start && i < end;
    }

    private PackBatch.Document document(long number, int[] ids, int padding, boolean masked) {
        boolean isBlock = layout == Layout.BLOCKS;
        int ends = (int) Arrays.stream(ids).filter(id -> id == eos).count();
        boolean addsEnd = !isBlock && ids[ids.length - 1] != eos;
        int[] packed = addsEnd ? Arrays.copyOf(ids, ids.length + 1) : ids;
        if (addsEnd) {
            packed[ids.length] = eos;
        }
        return new PackBatch.Document(
                number,
                packed,
                ProvenanceWriter.isDelimited(packed, eos),
                isBlock ? ends : 1,
                new ConversionCounts(ids.length, ends, addsEnd ? 1 : 0, padding, 0, isBlock ? 1 : 0, masked ? 1 : 0));
    }
}
