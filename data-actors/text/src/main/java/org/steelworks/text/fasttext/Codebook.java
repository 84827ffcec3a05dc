package org.steelworks.text.fasttext;

/**
 * A product quantization codebook with 256 centroids per subvector. The file stores the four integers below, followed
 * by the centroids.
 *
 * @param subvectors the number of subvectors per row
 * @param subvectorLength the dimension of every subvector except the last
 * @param lastLength the dimension of the last subvector
 * @param centroids the centroids, grouped by subvector
 */
record Codebook(int dimension, int subvectors, int subvectorLength, int lastLength, float[] centroids) {
    private static final int CENTROIDS = 256;

    static Codebook read(FileCursor file, long dimension) throws InvalidFastTextModel {
        int storedDimension = file.int32();
        int subvectors = file.int32();
        int subvectorLength = file.int32();
        int lastLength = file.int32();
        if (storedDimension != dimension
                || subvectors < 1
                || subvectorLength < 1
                || lastLength < 1
                || lastLength > subvectorLength
                || (subvectors - 1L) * subvectorLength + lastLength != dimension) {
            throw InvalidFastTextModel.damaged("rows of " + dimension + " floats are said to be " + subvectors
                    + " pieces of " + subvectorLength + " and last " + lastLength + ", together " + storedDimension);
        }
        return new Codebook(
                storedDimension, subvectors, subvectorLength, lastLength, file.floats((long) CENTROIDS * dimension));
    }

    /** The offset of one of a subvector's centroids. */
    int centroidOffset(int subvector, int centroid) {
        int length = length(subvector);
        return subvector * CENTROIDS * subvectorLength + centroid * length;
    }

    /** The dimension of a subvector. */
    int length(int subvector) {
        return subvector == subvectors - 1 ? lastLength : subvectorLength;
    }
}
