package org.steelworks.core.step;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.leaf.LeafTree;

/** A member's state for one undecided step. */
final class StepState {
    final long step;
    /** The partial gradient sums (subtree roots) available for each bucket, whether computed locally or received. */
    final Map<Integer, Set<LeafTree.Node>> roots = new HashMap<>();
    /** The subtree roots that this member computed or summed, and can resend. */
    final Set<Item> localRoots = new HashSet<>();
    /** The relay sums that this member has started or finished. */
    final Set<Item> startedRelaySums = new HashSet<>();

    final BitSet reducing = new BitSet();
    final BitSet reduced = new BitSet();
    final Map<Integer, Double> gradSquaredNormByBucket = new HashMap<>();
    final Map<Integer, Digest128> gradientDigestByBucket = new HashMap<>();
    final Prepared[] prepared;
    boolean computing;
    LeafEffort effort = LeafEffort.NONE;
    long rewardWaitNs;
    /** The time at which the step became blocked only on token blocks, or negative if it has not. */
    long waitingForDataSinceNs = -1;
    /** How long the step waited for token blocks. */
    long dataWaitNs;

    LeafSums leafResults;
    boolean reportedNonFinite;

    StepState(long step, int memberCount) {
        this.step = step;
        this.prepared = new Prepared[memberCount];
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
        for (Prepared message : prepared) {
            if (message == null) {
                return false;
            }
        }
        return true;
    }
}
