package org.steelworks.core.step;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.leaf.LeafTree;

/** What one member knows of one undecided step. */
final class StepState {
    final long step;
    /** Per bucket whose roots this member gathers: subtree roots present, own and others'. */
    final Map<Integer, Set<LeafTree.Node>> roots = new HashMap<>();
    /** Subtree roots that this member has computed or added up, for peers that ask again. */
    final Set<Item> ownRoots = new HashSet<>();
    /** Subtree roots that it adds up for its machine, or has. */
    final Set<Item> summing = new HashSet<>();

    final BitSet reducing = new BitSet();
    final BitSet reduced = new BitSet();
    final Map<Integer, Double> squares = new HashMap<>();
    final Map<Integer, Digest128> digests = new HashMap<>();
    final Prepared[] prepared;
    boolean computing;
    long computingNs;
    /** Since when nothing but blocks was missing to compute it; negative while that is not so. */
    long blocksMissedNs = -1;
    /** How long that lasted. */
    long blocksWaitNs;

    LeafSums leaves;
    boolean reportedNonFinite;

    StepState(long step, int members) {
        this.step = step;
        this.prepared = new Prepared[members];
    }

    void addRoot(int bucket, LeafTree.Node node) {
        roots.computeIfAbsent(bucket, b -> new HashSet<>()).add(node);
    }

    boolean hasRoot(int bucket, LeafTree.Node node) {
        Set<LeafTree.Node> present = roots.get(bucket);
        return present != null && present.contains(node);
    }

    boolean preparedBy(int member) {
        return prepared[member] != null;
    }

    boolean allPrepared() {
        for (Prepared share : prepared) {
            if (share == null) {
                return false;
            }
        }
        return true;
    }
}
