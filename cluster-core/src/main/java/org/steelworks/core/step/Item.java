package org.steelworks.core.step;

import org.steelworks.core.leaf.LeafTree;

/**
 * Identifies a payload within a generation. The same item always has the same bytes, so resending is idempotent.
 *
 * @param kind the payload type
 * @param step the step that it belongs to; for WEIGHTS, SHARED and STATE, the step that produced it
 * @param bucket the bucket ordinal, or -1 for PREPARED
 * @param level the tree node's level for GRADIENT, otherwise -1
 * @param index the tree node's index for GRADIENT, otherwise -1
 */
public record Item(ItemKind kind, long step, int bucket, int level, int index) {
    public static Item gradient(long step, int bucket, LeafTree.Node node) {
        return new Item(ItemKind.GRADIENT, step, bucket, node.level(), node.index());
    }

    public static Item reduced(long step, int bucket) {
        return new Item(ItemKind.REDUCED, step, bucket, -1, -1);
    }

    public static Item weights(long step, int bucket) {
        return new Item(ItemKind.WEIGHTS, step, bucket, -1, -1);
    }

    public static Item shared(long step, int bucket) {
        return new Item(ItemKind.SHARED, step, bucket, -1, -1);
    }

    public static Item state(long step, int bucket) {
        return new Item(ItemKind.STATE, step, bucket, -1, -1);
    }

    public static Item prepared(long step) {
        return new Item(ItemKind.PREPARED, step, -1, -1, -1);
    }

    /** The tree node of a GRADIENT item. */
    public LeafTree.Node node() {
        return new LeafTree.Node(level, index);
    }
}
