package org.steelworks.text.piece;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/** A byte trie of SentencePiece pieces, with all edges in one hash table. Immutable and thread-safe. */
final class PieceTrie {
    static final int ROOT = 0;
    /** No such node. */
    static final int NONE = -1;

    private static final int MAX_TOTAL_BYTES = 1 << 23;

    private final int[] keys;
    private final int[] targets;
    private final int[] ids;
    private final int mask;

    /** @param kindFilter selects the piece types to include. Duplicate pieces are rejected */
    PieceTrie(List<PieceModel.Piece> pieces, Predicate<PieceModel.Kind> kindFilter) {
        long bytes = 0;
        for (PieceModel.Piece piece : pieces) {
            bytes += kindFilter.test(piece.kind()) ? piece.utf8().length : 0;
        }
        if (bytes >= MAX_TOTAL_BYTES) {
            throw new InvalidPieceModel("the SentencePiece model has " + bytes + " bytes of pieces; at most "
                    + MAX_TOTAL_BYTES + " are supported");
        }
        int slots = Integer.highestOneBit((int) bytes + 1) * 4;
        keys = new int[slots];
        targets = new int[slots];
        mask = slots - 1;
        int[] idOfNode = new int[(int) bytes + 1];
        Arrays.fill(idOfNode, NONE);
        int nodes = 1;
        for (int id = 0; id < pieces.size(); id++) {
            if (kindFilter.test(pieces.get(id).kind())) {
                int node = ROOT;
                for (byte b : pieces.get(id).utf8()) {
                    int slot = slot(node, b);
                    if (keys[slot] == 0) {
                        keys[slot] = key(node, b);
                        targets[slot] = nodes++;
                    }
                    node = targets[slot];
                }
                if (idOfNode[node] != NONE) {
                    throw new InvalidPieceModel("not a SentencePiece model: pieces " + idOfNode[node] + " and " + id
                            + " are both \"" + PieceModel.text(pieces.get(id)) + "\"");
                }
                idOfNode[node] = id;
            }
        }
        ids = Arrays.copyOf(idOfNode, nodes);
    }

    /** The child of a node for byte {@code b}, or {@link #NONE}. */
    int child(int node, byte b) {
        int slot = slot(node, b);
        return keys[slot] == 0 ? NONE : targets[slot];
    }

    /** The id of the piece that ends at the node, or {@link #NONE}. */
    int id(int node) {
        return ids[node];
    }

    /** The ID of the piece that equals {@code text[from, to)}, or {@link #NONE}. */
    int find(byte[] text, int from, int to) {
        int node = ROOT;
        for (int at = from; at < to && node != NONE; at++) {
            node = child(node, text[at]);
        }
        return node == NONE ? NONE : ids[node];
    }

    /** The length in bytes of the longest piece that starts at {@code from}, or 0 if there is none. */
    int longestMatch(byte[] text, int from, int to) {
        int longestMatch = 0;
        int node = ROOT;
        for (int at = from; at < to; at++) {
            node = child(node, text[at]);
            if (node == NONE) {
                return longestMatch;
            }
            if (ids[node] != NONE) {
                longestMatch = at + 1 - from;
            }
        }
        return longestMatch;
    }

    private int slot(int node, byte b) {
        int key = key(node, b);
        int hash = key * 0x9E3779B1;
        int slot = (hash ^ hash >>> 15) & mask;
        while (keys[slot] != 0 && keys[slot] != key) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    /** Never 0, which marks a free slot. */
    private static int key(int node, byte b) {
        return (node << 8 | (b & 0xFF)) + 1;
    }
}
