package org.steelworks.text.bpe;

/**
 * Encodes normalized text. It cuts the text into segments, a segment into words, and a word into
 * pieces, which it merges. A segment or piece that is in a cache skips the later steps. Not thread-safe, because it holds
 * the caches and scratch buffers.
 */
final class WordEncoder {
    private final BpeTables tables;
    private final WordSplit split;
    private final boolean prefixesWords;
    private final boolean ignoreMerges;
    private final boolean dropsBytes;
    private final WordCache cache = new WordCache();
    private final TextBatch segments = new TextBatch(WordCache.SEGMENT);
    private final TextBatch pieces = new TextBatch(WordCache.PIECE);
    private final LongWordCache longCache = new LongWordCache();
    private final ScanBpeMerger shortPieces;
    private final HeapBpeMerger longPieces;

    private byte[] mappedWord = new byte[64];

    WordEncoder(BpeTables tables, BpeEncoder.Options options) {
        this.tables = tables;
        split = options.split();
        prefixesWords = options.prefixSpace() == BpeEncoder.PrefixSpace.BEFORE_WORD;
        ignoreMerges = options.ignoreMerges();
        dropsBytes = !tables.alphabet().isComplete();
        shortPieces = new ScanBpeMerger(tables.alphabet(), tables.merges());
        longPieces = new HeapBpeMerger(tables.alphabet(), tables.merges());
    }

    /**
     * Appends the token IDs of the non-empty text {@code text[from, to)}.
     *
     * @param findsTokens whether the text may hold {@link BpeTables#segmentTokens}
     */
    void encode(byte[] text, int from, int to, boolean findsTokens, IdBuffer out) {
        // Without words and added tokens, a segment is only merged.
        segments.kind = findsTokens || split != WordSplit.NONE ? WordCache.SEGMENT : WordCache.PIECE;
        segments.startAt(from);
        for (int at = from; at < to; ) {
            at = tables.segmenter().cut(text, at, to, segments);
            encodeSegments(text, findsTokens, out);
        }
    }

    /** The size of the caches in bytes. */
    long cacheBytes() {
        return cache.bytes() + longCache.bytes();
    }

    /** Appends the IDs of cached ranges from index {@code first}, and returns the index of the first other range. */
    private int nextMiss(TextBatch batch, int first, IdBuffer out) {
        int index = first;
        do {
            index = cache.appendHits(batch, index, out);
        } while (index < batch.size() && cache.promote(batch, index));
        return index;
    }

    /** Encodes and removes the segments in the batch. */
    private void encodeSegments(byte[] text, boolean findsTokens, IdBuffer out) {
        cache.prepare(text, segments);
        for (int i = nextMiss(segments, 0, out); i < segments.size(); i = nextMiss(segments, i + 1, out)) {
            int first = out.size();
            int from = segments.bounds[i];
            int to = segments.bounds[i + 1];
            if (findsTokens) {
                tables.segmentTokens()
                        .split(text, from, to, out, (plain, start, end) -> encodeSegment(plain, start, end, out));
            } else {
                encodeSegment(text, from, to, out);
            }
            cache.store(segments, i, out, first);
        }
        segments.startAt(segments.end());
    }

    private void encodeSegment(byte[] text, int from, int to, IdBuffer out) {
        pieces.startAt(from);
        for (int at = from; at < to; ) {
            int end = split.end(text, at, to);
            if (prefixesWords && text[at] != ' ') {
                encodePieces(text, out);
                encodePrefixed(Utf8.withPrefix(' ', text, at, end), out);
                pieces.startAt(end);
            } else {
                addWord(text, at, end, out);
            }
            at = end;
        }
        boolean isOnePiece = pieces.size() == 1 && pieces.bounds[0] == from;
        if (isOnePiece && to - from <= WordCache.MAX_BYTES) {
            // The caller caches the segment, so a second entry would be wasted.
            shortPieces.encode(text, from, to, out);
        } else {
            encodePieces(text, out);
        }
    }

    private void encodePrefixed(byte[] word, IdBuffer out) {
        pieces.startAt(0);
        addWord(word, 0, word.length, out);
        encodePieces(word, out);
    }

    /** Adds the pieces of a word to the batch, or encodes them after those in the batch. */
    private void addWord(byte[] text, int from, int to, IdBuffer out) {
        int wholeWordId = ignoreMerges ? wholeWordId(text, from, to) : Vocabulary.NONE;
        if (wholeWordId >= 0 || (dropsBytes && hasUnknownByte(text, from, to))) {
            encodePieces(text, out);
            if (wholeWordId >= 0) {
                out.add(wholeWordId);
            } else {
                encodeKnownBytes(text, from, to, out);
            }
            pieces.startAt(to);
            return;
        }
        for (int at = from; at < to; ) {
            if (pieces.isFull()) {
                encodePieces(text, out);
            }
            at = tables.junctions().cut(text, at, to, pieces);
        }
    }

    /** Encodes and removes the pieces in the batch. */
    private void encodePieces(byte[] text, IdBuffer out) {
        cache.prepare(text, pieces);
        for (int i = nextMiss(pieces, 0, out); i < pieces.size(); i = nextMiss(pieces, i + 1, out)) {
            int first = out.size();
            encodePiece(text, pieces.bounds[i], pieces.bounds[i + 1], out);
            cache.store(pieces, i, out, first);
        }
        pieces.startAt(pieces.end());
    }

    private void encodePiece(byte[] text, int from, int to, IdBuffer out) {
        int length = to - from;
        boolean isLong = length > WordCache.MAX_BYTES && length <= LongWordCache.MAX_BYTES;
        if (isLong && longCache.find(text, from, to, out)) {
            return;
        }
        int first = out.size();
        if (length <= ScanBpeMerger.MAX_BYTES) {
            shortPieces.encode(text, from, to, out);
        } else {
            longPieces.encode(text, from, to, out);
        }
        if (isLong) {
            longCache.store(text, from, to, out, first);
        }
    }

    private boolean hasUnknownByte(byte[] text, int from, int to) {
        for (int at = from; at < to; at++) {
            if (tables.alphabet().byteId(text[at]) < 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * The library drops a byte that has no token, and its neighbors may then merge. SmolLM2 lacks some control
     * characters. The remaining bytes need not be valid UTF-8, so they are one piece.
     */
    private void encodeKnownBytes(byte[] text, int from, int to, IdBuffer out) {
        byte[] known = new byte[to - from];
        int length = 0;
        for (int at = from; at < to; at++) {
            if (tables.alphabet().byteId(text[at]) >= 0) {
                known[length++] = text[at];
            }
        }
        if (length > 0) {
            encodePiece(known, 0, length, out);
        }
    }

    /** The ID of the byte-level token that equals the whole word, or {@link Vocabulary#NONE}. */
    private int wholeWordId(byte[] text, int from, int to) {
        if (to - from > tables.vocabulary().longestToken()) {
            return Vocabulary.NONE;
        }
        if (mappedWord.length < 2 * (to - from)) {
            mappedWord = new byte[4 * (to - from)];
        }
        int end = 0;
        for (int i = from; i < to; i++) {
            end = Utf8.put(ByteAlphabet.character(text[i]), mappedWord, end);
        }
        return tables.vocabulary().id(mappedWord, 0, end);
    }
}
