package org.steelworks.text.piece;

import java.util.List;

/**
 * Finds the segmentation with the highest total score (Viterbi). Sums are rounded and compared as in SentencePiece
 * 0.2.3, because near ties would otherwise resolve differently. Versions up to 0.2.1 compare unrounded sums, and split
 * some runs of one character differently. Immutable and thread-safe.
 */
final class UnigramEncoder implements PieceEncoder {
    /** An unknown character scores this much below the least likely piece. */
    private static final float UNKNOWN_PENALTY = 10;

    private static final int MAX_CHAR_BYTES = 4;

    private final PieceTrie trie;
    private final float[] scores;
    private final PieceModel.Kind[] kinds;
    private final float unknownScore;
    private final float largestScore;
    private final int maxPieceBytes;

    UnigramEncoder(PieceModel model) {
        List<PieceModel.Piece> pieces = model.pieces();
        trie = new PieceTrie(pieces, PieceModel.Kind::occursInText);
        scores = new float[pieces.size()];
        kinds = new PieceModel.Kind[pieces.size()];
        float smallest = Float.MAX_VALUE;
        // SentencePiece starts from C's FLT_MIN, which is positive. That affects the scores of user-defined pieces.
        float largest = Float.MIN_NORMAL;
        int longest = MAX_CHAR_BYTES;
        for (int id = 0; id < scores.length; id++) {
            scores[id] = pieces.get(id).score();
            kinds[id] = pieces.get(id).kind();
            longest = Math.max(longest, pieces.get(id).utf8().length);
            if (kinds[id] == PieceModel.Kind.NORMAL) {
                smallest = Math.min(smallest, scores[id]);
                largest = Math.max(largest, scores[id]);
            }
        }
        if (longest > Short.MAX_VALUE) {
            throw new InvalidPieceModel("the SentencePiece model has a piece of " + longest + " bytes; at most "
                    + Short.MAX_VALUE + " are supported");
        }
        unknownScore = smallest - UNKNOWN_PENALTY;
        largestScore = largest;
        maxPieceBytes = longest;
    }

    @Override
    public Segmentation encode(byte[] text, int length) {
        Lattice lattice = new Lattice(length, maxPieceBytes);
        for (int start = 0; start < length; ) {
            int charBytes = PieceBytes.sequenceLength(text, start, length);
            float pathScore = lattice.pathScore(start);
            if (!offerPieces(lattice, text, length, start, charBytes, pathScore)) {
                lattice.offer(start + charBytes, (short) -charBytes, unknownScore + pathScore);
            }
            start += charBytes;
        }
        return lattice.best();
    }

    /**
     * Extends the path with every piece that starts at {@code start}. Returns whether one of them is exactly the
     * character there.
     */
    private boolean offerPieces(Lattice lattice, byte[] text, int length, int start, int charBytes, float pathScore) {
        boolean covered = false;
        int node = PieceTrie.ROOT;
        for (int end = start; end < length; ) {
            node = trie.child(node, text[end++]);
            if (node == PieceTrie.NONE) {
                return covered;
            }
            int id = trie.id(node);
            if (id != PieceTrie.NONE && kinds[id] != PieceModel.Kind.UNUSED) {
                lattice.offer(end, (short) (end - start), score(id, end - start) + pathScore);
                covered |= end - start == charBytes;
            }
        }
        return covered;
    }

    private float score(int id, int bytes) {
        // A user-defined piece must outscore every segmentation of it into smaller pieces.
        return kinds[id] == PieceModel.Kind.USER_DEFINED ? (float) (bytes * largestScore - 0.1) : scores[id];
    }

    /** The best path to each byte offset of the text. */
    private static final class Lattice {
        /**
         * The byte length of the last piece on the path to each offset. It is negative for an unknown piece, and 0 if
         * the offset is unreached.
         */
        private final short[] lastPiece;
        /** A ring buffer of path scores, for the offsets that a piece can still reach. */
        private final float[] pathScores;

        Lattice(int length, int maxPieceBytes) {
            lastPiece = new short[length + 1];
            pathScores = new float[Integer.highestOneBit(maxPieceBytes) * 2];
        }

        float pathScore(int offset) {
            return offset == 0 ? 0 : pathScores[offset & pathScores.length - 1];
        }

        void offer(int end, short piece, float pathScore) {
            int slot = end & pathScores.length - 1;
            if (lastPiece[end] == 0 || pathScore > pathScores[slot]) {
                lastPiece[end] = piece;
                pathScores[slot] = pathScore;
            }
        }

        Segmentation best() {
            Segmentation result = new Segmentation();
            for (int end = lastPiece.length - 1; end > 0; end -= Math.abs(lastPiece[end])) {
                result.add(end, lastPiece[end] < 0);
            }
            return result;
        }
    }
}
