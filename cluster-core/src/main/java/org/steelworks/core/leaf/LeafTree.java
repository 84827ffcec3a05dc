package org.steelworks.core.leaf;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * The fixed binary tree that defines the summation order of a step's leaf gradients. Node (level, index) is the sum of
 * (level - 1, 2 index) and (level - 1, 2 index + 1). If the right child lies beyond the last leaf, the node equals its
 * left child. The tree depends only on the number of leaves, so every assignment of leaves to workers gives
 * bit-identical results.
 */
public final class LeafTree {
    /** A node that covers leaves {@code [index << level, (index + 1) << level)}, clipped to the number of leaves. */
    public record Node(int level, int index) {
        /** First leaf covered. */
        public int first() {
            return index << level;
        }
    }

    private final int leaves;
    private final int height;

    public LeafTree(int leaves) {
        if (leaves < 1) {
            throw new IllegalArgumentException("a step needs at least one leaf, not " + leaves);
        }
        this.leaves = leaves;
        this.height = 32 - Integer.numberOfLeadingZeros(leaves - 1);
    }

    public int leaves() {
        return leaves;
    }

    /** The node that covers all leaves. */
    public Node root() {
        return new Node(height, 0);
    }

    /** One past the last leaf that {@code node} covers. */
    public int end(Node node) {
        return (int) Math.min(leaves, (long) (node.index + 1) << node.level);
    }

    /**
     * Returns the roots of the maximal subtrees inside {@code range}, in leaf order. The range's owner sends one
     * partial sum per root and bucket.
     */
    public List<Node> roots(LeafRange range) {
        if (range.to() > leaves) {
            throw new IllegalArgumentException(
                    "leaf range " + range + " ends beyond the last of " + leaves + " leaves");
        }
        List<Node> roots = new ArrayList<>();
        int leaf = range.from();
        while (leaf < range.to()) {
            int level = 0;
            while (level < height && inside(new Node(level + 1, leaf >> (level + 1)), leaf, range.to())) {
                level++;
            }
            Node node = new Node(level, leaf >> level);
            roots.add(node);
            leaf = end(node);
        }
        return roots;
    }

    /** Returns the size of {@link #roots} for the leaf range {@code [from, to)}, without building the list. */
    public int rootCount(int from, int to) {
        int count = 0;
        for (int leaf = from; leaf < to; leaf += subtreeLeaves(leaf, to)) {
            count++;
        }
        return count;
    }

    /**
     * Returns the most sums that exist at once while the leaves {@code [from, to)} are added in order: the finished
     * roots, and one partial sum per level of the current subtree.
     */
    public int maxLiveSums(int from, int to) {
        int max = 0;
        int leaf = from;
        for (int finished = 0; leaf < to; finished++) {
            int size = subtreeLeaves(leaf, to);
            max = Math.max(max, finished + Math.max(1, 32 - Integer.numberOfLeadingZeros(size - 1)));
            leaf += size;
        }
        return max;
    }

    /** The size of the largest subtree that starts at {@code from} and ends by {@code to}. */
    private int subtreeLeaves(int from, int to) {
        int available = to == leaves ? to - from : Integer.highestOneBit(to - from);
        return from == 0 ? available : Math.min(available, Integer.lowestOneBit(from));
    }

    private boolean inside(Node node, int from, int to) {
        return node.first() == from && end(node) <= to;
    }

    /**
     * Computes the value of {@code node} from the values of subtree roots.
     *
     * @param values one value per root. Together they must cover each leaf of the node exactly once
     * @param add must be the same function on all workers. It is applied bottom-up, left before right
     */
    public <T> T sum(Node node, Map<Node, T> values, BinaryOperator<T> add) {
        T result = evaluate(node, values, add);
        if (result == null) {
            throw new IllegalStateException("the roots " + values.keySet() + " do not cover all "
                    + (end(node) - node.first()) + " leaves of " + node);
        }
        return result;
    }

    private <T> T evaluate(Node node, Map<Node, T> values, BinaryOperator<T> add) {
        T present = values.get(node);
        if (present != null || node.level == 0) {
            return present;
        }
        Node left = new Node(node.level - 1, node.index * 2);
        Node right = new Node(node.level - 1, node.index * 2 + 1);
        T leftValue = evaluate(left, values, add);
        if (right.first() >= leaves || leftValue == null) {
            return leftValue;
        }
        T rightValue = evaluate(right, values, add);
        return rightValue == null ? null : add.apply(leftValue, rightValue);
    }

    /** The other child of the parent of {@code node}. */
    public Node sibling(Node node) {
        return new Node(node.level, node.index ^ 1);
    }

    /** Parent of {@code node}. */
    public Node parent(Node node) {
        return new Node(node.level + 1, node.index >> 1);
    }
}
