package org.steelworks.text.fasttext;

/**
 * A product quantization codebook with 256 centroids per subvector. The file stores the four integers below, followed
 * by the centroids.
 *
 * @param pieces the number of subvectors per row
 * @param pieceLength the dimension of every subvector except the last
 * @param lastLength the dimension of the last subvector
 * @param floats the centroids, grouped by subvector
 */
record Codebook(int dimension, int pieces, int pieceLength, int lastLength, float[] floats) {
    private static final int PARTS = 256;

    static Codebook read(FileCursor file, long dimension) throws InvalidFastTextModel {
        int own = file.int32();
        int pieces = file.int32();
        int pieceLength = file.int32();
        int lastLength = file.int32();
        if (own != dimension
                || pieces < 1
                || pieceLength < 1
                || lastLength < 1
                || lastLength > pieceLength
                || (pieces - 1L) * pieceLength + lastLength != dimension) {
            throw InvalidFastTextModel.damaged("rows of " + dimension + " floats are said to be " + pieces
                    + " pieces of " + pieceLength + " and last " + lastLength + ", together " + own);
        }
        return new Codebook(own, pieces, pieceLength, lastLength, file.floats((long) PARTS * dimension));
    }

    /** The offset of one of a subvector's centroids. */
    int start(int piece, int part) {
        int length = length(piece);
        return piece * PARTS * pieceLength + part * length;
    }

    /** The dimension of a subvector. */
    int length(int piece) {
        return piece == pieces - 1 ? lastLength : pieceLength;
    }
}
