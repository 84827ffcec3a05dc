package org.steelworks.data.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.data.shard.ProvenanceWriter;
import org.steelworks.data.shard.foreign.DocumentEnds;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.data.shard.foreign.TokenFormat;

/**
 * The tasks of a binary token file. Each reads a bounded range of ids, and cuts it into pieces of documents. Megatron's
 * index and the rows of a padded matrix give the documents. In any other file, a document begins after end tokens.
 */
final class TokenArrayTasks implements BatchTasks {
    static final int BATCH_TOKENS = 1 << 16;
    /** Bounds the memory of a batch of very short documents. */
    private static final int BATCH_DOCUMENTS = 2048;

    private final TokenArray array;
    private final ArrayLayout layout;
    private final int eos;
    private final int vocabularySize;
    private final long documentsBefore;
    private long position;
    private long piecesToSkip;
    private DocumentEnds index;
    /** The end of the last indexed document that has begun. */
    private long documentEnd;

    private boolean ended;

    /**
     * A part of an indexed document.
     *
     * @param number the document, counted from the batch's start. A document that began earlier has 0.
     */
    private record Piece(int number, int from, int to, boolean endsDocument) {}

    TokenArrayTasks(TokenArray array, InputPosition from, TokenMarks marks, int vocabularySize) throws IOException {
        this.array = array;
        this.layout = ArrayLayout.of(array, marks);
        this.eos = marks.eos();
        this.vocabularySize = vocabularySize;
        this.position = array.tokenAt(from.offset());
        this.documentsBefore = from.lines();
        this.piecesToSkip = from.records();
    }

    @Override
    public boolean hasNext() {
        return !ended;
    }

    @Override
    public Callable<PackBatch> next() throws IOException {
        long start = position;
        long skip = piecesToSkip;
        piecesToSkip = 0;
        List<Piece> pieces =
                array.format() == TokenFormat.MEGATRON || layout.rows().isPresent() ? nextPieces() : null;
        if (pieces == null) {
            position = Math.min(array.count(), start + BATCH_TOKENS);
        }
        ended = position == array.count() && (index == null || !index.hasNext());
        int length = (int) (position - start);
        PackBatch.Boundary boundary = ended ? PackBatch.Boundary.FILE : PackBatch.Boundary.RANGE;
        return () -> {
            List<PackBatch.Row> rows = pieces == null ? cutAtEndTokens(start, length) : cut(start, length, pieces);
            long documents = rows.isEmpty() ? 0 : rows.get(rows.size() - 1).number();
            return new PackBatch(
                    rows.subList((int) skip, rows.size()), documents, 0, array.byteAt(start + length), boundary);
        };
    }

    /** Advances to the end of the next batch. */
    private List<Piece> nextPieces() throws IOException {
        if (index == null) {
            index = DocumentEnds.of(array);
            for (long document = 0; document < documentsBefore; document++) {
                documentEnd = index.nextEnd();
            }
        }
        long start = position;
        long limit = start + BATCH_TOKENS;
        List<Piece> pieces = new ArrayList<>();
        int number = 0;
        while (position < limit && number < BATCH_DOCUMENTS && (position < documentEnd || index.hasNext())) {
            if (position == documentEnd) {
                documentEnd = index.nextEnd();
                number++;
            }
            long end = layout.rows().isPresent() ? documentEnd : Math.min(limit, documentEnd);
            pieces.add(new Piece(number, (int) (position - start), (int) (end - start), end == documentEnd));
            position = end;
        }
        if (pieces.isEmpty() && position < array.count()) {
            throw new IOException("its index has changed since packing began");
        }
        return pieces;
    }

    private List<PackBatch.Row> cut(long start, int length, List<Piece> pieces) throws IOException {
        int[] ids = array.read(start, length, vocabularySize);
        List<PackBatch.Row> rows = new ArrayList<>(pieces.size());
        for (Piece piece : pieces) {
            if (layout.rows().isPresent()) {
                RowLayout.Span text = layout.rows().get().text(ids, piece.from(), piece.to());
                int padding = piece.to() - piece.from() - (text.to() - text.from());
                rows.add(layout.rows().get().document(piece.number(), ids, text, padding, false));
            } else if (piece.from() == piece.to()) {
                rows.add(new PackBatch.Omitted(piece.number(), ConversionCounts.EMPTY_DOCUMENT));
            } else {
                boolean addsEnd = piece.endsDocument() && ids[piece.to() - 1] != eos;
                rows.add(document(piece.number(), ids, piece.from(), piece.to(), addsEnd, 0));
            }
        }
        return rows;
    }

    private List<PackBatch.Row> cutAtEndTokens(long start, int length) throws IOException {
        // The id before the range tells whether a document begins with the range.
        int first = start == 0 ? 0 : 1;
        int[] ids = array.read(start - first, length + first, vocabularySize);
        layout.streamPad().ifPresent(pad -> Arrays.setAll(ids, i -> ids[i] == pad ? eos : ids[i]));
        List<PackBatch.Row> rows = new ArrayList<>();
        int number = start == 0 || (ids[0] == eos && ids[1] != eos) ? 1 : 0;
        int from = first;
        // llm.c puts the end token before each document, so the file's first id ends none.
        for (int i = layout.streamPad().isPresent() ? first + 1 : 2; i < ids.length; i++) {
            if (ids[i - 1] == eos && ids[i] != eos) {
                rows.add(streamPiece(number++, ids, from, i));
                from = i;
            }
        }
        if (from < ids.length) {
            rows.add(streamPiece(number, ids, from, ids.length));
        }
        return rows;
    }

    /** In a padded stream, a run of end tokens keeps only the one that follows text. */
    private PackBatch.Row streamPiece(int number, int[] ids, int from, int to) {
        if (layout.streamPad().isEmpty()) {
            return document(number, ids, from, to, false, 0);
        }
        int textEnd = to - RowLayout.runBefore(ids, from, to, eos);
        int end = textEnd < to && textEnd > 0 && ids[textEnd - 1] != eos ? textEnd + 1 : textEnd;
        return end == from
                ? new PackBatch.Omitted(number, ConversionCounts.of(0, false, false, to - from))
                : document(number, ids, from, end, false, to - end);
    }

    private PackBatch.Document document(int number, int[] ids, int from, int to, boolean addsEnd, int padding) {
        int[] piece = Arrays.copyOfRange(ids, from, to + (addsEnd ? 1 : 0));
        if (addsEnd) {
            piece[to - from] = eos;
        }
        return new PackBatch.Document(
                number,
                piece,
                number > 0 && ProvenanceWriter.isDelimited(piece, eos),
                number > 0 ? 1 : 0,
                ConversionCounts.of(to - from, ids[from] == eos || ids[to - 1] == eos, addsEnd, padding));
    }

    @Override
    public void close() throws IOException {
        if (index != null) {
            index.close();
        }
    }
}
