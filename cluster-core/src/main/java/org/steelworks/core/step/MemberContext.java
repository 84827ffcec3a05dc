package org.steelworks.core.step;

import java.util.BitSet;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;

/**
 * Holds a member's generation plan, its index (rank), and the state of its current and next steps. Each new plan resets
 * them.
 */
final class MemberContext {
    private final BackgroundStateFetcher stateFetcher = new BackgroundStateFetcher();
    private GenerationPlan plan;
    private ExchangePlan exchange;
    private int index = -1;
    private StepState current;
    private StepState next;

    void enterGeneration(GenerationPlan newPlan, Member self, LeafTree tree) {
        plan = newPlan;
        exchange = new ExchangePlan(newPlan.generation(), tree);
        index = newPlan.generation().indexOf(self);
    }

    void startAfter(long decidedStep) {
        current = new StepState(decidedStep + 1, memberCount());
        next = new StepState(decidedStep + 2, memberCount());
    }

    void advance() {
        current = next;
        next = new StepState(current.step + 1, memberCount());
    }

    /** Returns the current plan, or null before the first generation. */
    GenerationPlan plan() {
        return plan;
    }

    /** The routes of gradients and weights. */
    ExchangePlan exchange() {
        return exchange;
    }

    /** Returns the fetcher of optimizer state that arrives in the background during training. */
    BackgroundStateFetcher stateFetcher() {
        return stateFetcher;
    }

    /** Returns this member's index, or -1 if it is not in the plan. */
    int index() {
        return index;
    }

    long generation() {
        return plan == null ? 0 : plan.generation().number();
    }

    int memberCount() {
        return plan.generation().members().size();
    }

    LeafRange leafRange() {
        return plan.generation().ranges().get(index);
    }

    int primary(int bucket) {
        return plan.generation().primary(bucket);
    }

    int[] primaryBuckets() {
        return plan.generation().bucketsReducedBy(index);
    }

    boolean holds(int bucket) {
        return plan.generation().holds(index, bucket);
    }

    /**
     * Whether this member runs the optimizer on a bucket: it is a replica holder and has received the bucket's state.
     */
    boolean updatesLocally(int bucket) {
        return holds(bucket) && !stateFetcher.lacks(bucket);
    }

    BitSet locallyUpdatedBuckets() {
        BitSet kept = new BitSet();
        for (int b = 0; b < plan.generation().bucketCount(); b++) {
            kept.set(b, updatesLocally(b));
        }
        return kept;
    }

    StepState current() {
        return current;
    }

    StepState next() {
        return next;
    }

    /** The current step's state if {@code step} is that step, otherwise the next step's. */
    StepState stateFor(long step) {
        return step == current.step ? current : next;
    }

    /** Whether this member has sent its Prepared for the current step. */
    boolean isPrepared() {
        return current.preparedBy(index);
    }
}
