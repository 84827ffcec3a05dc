package org.steelworks.text.fasttext;

import java.util.Arrays;

/**
 * A hierarchical softmax. The labels are the leaves of a Huffman tree built from their counts, and each inner node has
 * a weight row that scores left against right. The search prunes branches that score below the best label so far or
 * below fastText's minimum probability.
 */
final class HierarchicalSoftmax implements OutputLayer {
    /** The placeholder count of a node that is not built yet. It exceeds every real count. */
    static final long NO_COUNT = 1_000_000_000_000_000L;

    private final Rows weights;
    private final int labelCount;
    /** The children of the inner nodes, which are numbered after the labels. */
    private final int[] left;

    private final int[] right;

    HierarchicalSoftmax(Rows weights, Dictionary dictionary) {
        this.weights = weights;
        labelCount = dictionary.labels();
        int nodes = 2 * labelCount - 1;
        left = new int[nodes];
        right = new int[nodes];
        long[] counts = new long[nodes];
        Arrays.fill(counts, NO_COUNT);
        for (int i = 0; i < labelCount; i++) {
            counts[i] = dictionary.labelCount(i);
        }
        // Labels are sorted by descending count, so the rarest parentless node is the last remaining label or the first
        // remaining inner node.
        int leaf = labelCount - 1;
        int inner = labelCount;
        for (int i = labelCount; i < nodes; i++) {
            left[i] = leaf >= 0 && counts[leaf] < counts[inner] ? leaf-- : inner++;
            right[i] = leaf >= 0 && counts[leaf] < counts[inner] ? leaf-- : inner++;
            counts[i] = counts[left[i]] + counts[right[i]];
        }
    }

    @Override
    public Prediction predict(float[] hidden) {
        float minScore = OutputLayer.logarithm(0);
        Prediction best = Prediction.NONE;
        int[] nodes = new int[32];
        float[] scores = new float[32];
        int stackSize = 1;
        nodes[0] = left.length - 1;
        while (stackSize > 0) {
            stackSize--;
            int node = nodes[stackSize];
            float score = scores[stackSize];
            if (score < minScore || score < best.logarithm()) {
                continue;
            }
            if (node < labelCount) {
                best = new Prediction(node, score);
                continue;
            }
            float logit = OutputLayer.requireNotNaN(weights.dot(hidden, node - labelCount));
            float rightProbability = (float) (1.0 / (1 + OutputLayer.exponential(-logit)));
            if (stackSize + 2 > nodes.length) {
                nodes = Arrays.copyOf(nodes, 2 * nodes.length);
                scores = Arrays.copyOf(scores, 2 * scores.length);
            }
            nodes[stackSize] = right[node];
            scores[stackSize++] = score + OutputLayer.logarithm(rightProbability);
            nodes[stackSize] = left[node];
            scores[stackSize++] = score + OutputLayer.logarithm((float) (1.0 - rightProbability));
        }
        return best;
    }
}
