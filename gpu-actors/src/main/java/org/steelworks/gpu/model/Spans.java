package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Builds the {@code spans} of the general block's cores, which {@code kernels/cores.ts} describes. Pure. */
final class Spans {
    private static final int NEW_SEQUENCE = 0;
    private static final int IDLE = 1;
    private static final int GIVEN_STATE = 2;
    private static final int FIRST_SPAN = 3;

    /** A range of the flattened tokens. If it continues a prefix, that is the latest span that continues none. */
    private record Span(long start, long end, boolean continuesPrefix) {}

    private Spans() {}

    /**
     * Converts attention segments. Each causal segment becomes a span, and continues the prefix whose keys another
     * segment adds to it. Tokens outside all segments are idle.
     *
     * @param segments see {@link RowLayout#segments}, without segments for padding
     */
    static long[] ofSegments(long[] segments, int rows, int length) {
        List<Span> causal = new ArrayList<>();
        for (int i = 0; i < segments.length; i += RowLayout.SEGMENT_VALUES) {
            long row = segments[i] * length;
            long start = row + segments[i + 1];
            long firstKey = row + segments[i + 3];
            if (start == firstKey) {
                causal.add(new Span(start, row + segments[i + 2], false));
            } else {
                for (int k = causal.size() - 1; causal.get(k).start >= start; k--) {
                    causal.set(k, new Span(causal.get(k).start, causal.get(k).end, true));
                }
            }
        }
        LongStream.Builder spans = LongStream.builder();
        int count = 0;
        int latestRoot = 0;
        long at = 0;
        for (Span span : causal) {
            if (span.start > at) {
                // The kernels need a first span that is computed.
                spans.add(span.start - at).add(count++ == 0 ? NEW_SEQUENCE : IDLE);
            }
            latestRoot = span.continuesPrefix ? latestRoot : count;
            spans.add(span.end - span.start).add(span.continuesPrefix ? FIRST_SPAN + latestRoot : NEW_SEQUENCE);
            count++;
            at = span.end;
        }
        if (at < (long) rows * length) {
            spans.add((long) rows * length - at).add(count == 0 ? NEW_SEQUENCE : IDLE);
        }
        return spans.build().toArray();
    }

    /** The spans of a pass whose first rows continue cached sequences. The other rows are idle. */
    static long[] ofCached(int sequences, int rows, int length) {
        LongStream.Builder spans = LongStream.builder();
        for (int i = 0; i < sequences; i++) {
            spans.add(length).add(GIVEN_STATE);
        }
        if (sequences < rows) {
            spans.add((long) (rows - sequences) * length).add(IDLE);
        }
        return spans.build().toArray();
    }
}
