package org.steelworks.text.bpe;

/**
 * Encodes normalized text without added tokens. It cuts the text into segments, a segment into words, and a word into
 * pieces, which it merges. A segment or piece that is in a cache skips the later steps. Not thread-safe, because it holds
 * the caches and scratch buffers.
 */
final class WordEncoder {
    private final BpeTables tables;
    private final WordSplit split;
    private final boolean prefixesWords;
    private final boolean ignoreMerges;
    private final WordCache cache = new WordCache();
    private final LongWordCache longCache = new LongWordCache();
    private final ScanBpeMerger shortPieces;
    private final HeapBpeMerger longPieces;

    private byte[] mappedWord = new byte[64];

    WordEncoder(BpeTables tables, BpeEncoder.Options options) {
        this.tables = tables;
        split = options.split();
        prefixesWords = options.prefixSpace() == BpeEncoder.PrefixSpace.BEFORE_WORD;
        ignoreMerges = options.ignoreMerges();
        shortPieces = new ScanBpeMerger(tables.alphabet(), tables.merges());
        longPieces = new HeapBpeMerger(tables.alphabet(), tables.merges());
    }

    /** Appends the token IDs of the non-empty text {@code text[from, to)}. */
    void encode(byte[] text, int from, int to, IdBuffer out) {
        int start = from;
        for (int block = from; block < to; block += Math.min(Segmenter.BLOCK, to - block)) {
            long cuts = tables.segmenter().cuts(text, block, to);
            if (start == block) {
                cuts &= ~1L;
            }
            start = segments(
                    text, start, block, to - block > Segmenter.BLOCK ? cuts : cuts | (1L << (to - block)), out);
        }
    }

    /** The size of the caches in bytes. */
    long cacheBytes() {
        return cache.bytes() + longCache.bytes();
    }

    /** Encodes the segments that end at the cuts of a block, and returns the start of the next segment. */
    private int segments(byte[] text, int from, int block, long cuts, IdBuffer out) {
        int start = from;
        for (long rest = cuts; rest != 0; rest &= rest - 1) {
            int end = block + Long.numberOfTrailingZeros(rest);
            if (!cache.find(text, start, end, WordCache.SEGMENT, out)) {
                newSegment(text, start, end, out);
            }
            start = end;
        }
        return start;
    }

    private void newSegment(byte[] text, int from, int to, IdBuffer out) {
        int first = out.size();
        for (int at = from; at < to; ) {
            int end = split.end(text, at, to);
            if (prefixesWords && text[at] != ' ') {
                word(Utf8.withPrefix(' ', text, at, end), 0, end - at + 1, false, out);
            } else {
                word(text, at, end, end - at == to - from, out);
            }
            at = end;
        }
        cache.store(text, from, to, WordCache.SEGMENT, out, first);
    }

    /** @param isSegment whether the word is a whole segment, which the caller caches */
    private void word(byte[] text, int from, int to, boolean isSegment, IdBuffer out) {
        int wholeWordId = ignoreMerges ? wholeWordId(text, from, to) : Vocabulary.NONE;
        if (wholeWordId >= 0) {
            out.add(wholeWordId);
            return;
        }
        int start = from;
        for (int block = from + 1; block < to; block += Math.min(Junctions.BLOCK, to - block)) {
            for (long cuts = tables.junctions().cuts(text, block, to); cuts != 0; cuts &= cuts - 1) {
                int end = block + Long.numberOfTrailingZeros(cuts);
                piece(text, start, end, out);
                start = end;
            }
        }
        if (isSegment && start == from && to - from <= WordCache.MAX_BYTES) {
            shortPieces.encode(text, from, to, out);
        } else {
            piece(text, start, to, out);
        }
    }

    private void piece(byte[] text, int from, int to, IdBuffer out) {
        if (!cache.find(text, from, to, WordCache.PIECE, out)) {
            newPiece(text, from, to, out);
        }
    }

    private void newPiece(byte[] text, int from, int to, IdBuffer out) {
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
        } else {
            cache.store(text, from, to, WordCache.PIECE, out, first);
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
