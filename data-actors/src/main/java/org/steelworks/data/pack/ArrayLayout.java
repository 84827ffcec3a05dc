package org.steelworks.data.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.steelworks.data.shard.foreign.DocumentEnds;
import org.steelworks.data.shard.foreign.IdSample;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.data.shard.foreign.TokenFormat;

/**
 * How a binary token file is cut into documents, decided from bounded samples.
 *
 * @param rows present if each row is converted whole, as the row of a table is
 * @param streamPad the id that pads a stream of ids without rows
 */
record ArrayLayout(Optional<RowLayout> rows, OptionalInt streamPad) {
    /** The probe of a small file ends at this many ids, or at this share of the file, once it has enough rows. */
    private static final int MIN_PROBE_TOKENS = 1 << 15;

    private static final int PROBE_SHARE = 128;
    private static final int MIN_PROBE_ROWS = 16;
    /** Empty documents give shorter runs of end tokens. */
    private static final int MIN_STREAM_PADDING = 8;

    static ArrayLayout of(TokenArray array, TokenMarks marks) throws IOException {
        boolean isMegatron = array.format() == TokenFormat.MEGATRON;
        if (array.longestRow() > 0 && array.longestRow() <= RowLayoutRule.PROBE_TOKENS) {
            RowLayout layout = RowLayoutRule.decide(firstRows(array), marks);
            // Only padding shows that the rows of a matrix are documents. Other rows are joined.
            if (isMegatron ? layout.kind() != RowLayout.Kind.DOCUMENTS : layout.kind() == RowLayout.Kind.PADDED) {
                return new ArrayLayout(Optional.of(layout), OptionalInt.empty());
            }
        }
        if (isMegatron) {
            return new ArrayLayout(Optional.empty(), OptionalInt.empty());
        }
        IdSample sample = IdSample.of(array);
        return new ArrayLayout(
                Optional.empty(),
                IntStream.of(marks.pad(), marks.eos())
                        .filter(mark -> sample.countInRuns(MIN_STREAM_PADDING, id -> id == mark) > 0)
                        .findFirst());
    }

    private static List<int[]> firstRows(TokenArray array) throws IOException {
        long enough = Math.max(MIN_PROBE_TOKENS, array.count() / PROBE_SHARE);
        int[] ends = new int[RowLayoutRule.PROBE_ROWS + 1];
        int count = 0;
        try (DocumentEnds documents = DocumentEnds.of(array)) {
            while (documents.hasNext()
                    && count < RowLayoutRule.PROBE_ROWS
                    && ends[count] < RowLayoutRule.PROBE_TOKENS
                    && (count < MIN_PROBE_ROWS || ends[count] < enough)) {
                ends[++count] = (int) documents.nextEnd();
            }
        }
        int[] ids = array.readUnchecked(0, ends[count]);
        List<int[]> rows = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            if (ends[i] < ends[i + 1]) {
                rows.add(Arrays.copyOfRange(ids, ends[i], ends[i + 1]));
            }
        }
        return rows;
    }
}
