package org.steelworks.core.step;

import java.util.BitSet;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;

/** A member's position in its generation, and the two undecided steps of that generation. Each new plan replaces both. */
final class MemberContext {
    private final LateState late = new LateState();
    private GenerationPlan plan;
    private ExchangePlan exchange;
    private int index = -1;
    private StepState current;
    private StepState next;

    void enter(GenerationPlan newPlan, Member self, LeafTree tree) {
        plan = newPlan;
        exchange = new ExchangePlan(newPlan.generation(), tree);
        index = newPlan.generation().indexOf(self);
    }

    void startAfter(long decided) {
        current = new StepState(decided + 1, members());
        next = new StepState(decided + 2, members());
    }

    void advance() {
        current = next;
        next = new StepState(current.step + 1, members());
    }

    /** Null before the first generation. */
    GenerationPlan plan() {
        return plan;
    }

    /** The routes of gradients and weights. */
    ExchangePlan exchange() {
        return exchange;
    }

    /** State that this member receives while it already trains. */
    LateState late() {
        return late;
    }

    /** -1 if the plan does not name this member. */
    int index() {
        return index;
    }

    long generation() {
        return plan == null ? 0 : plan.generation().number();
    }

    int members() {
        return plan.generation().members().size();
    }

    LeafRange range() {
        return plan.generation().ranges().get(index);
    }

    int primary(int bucket) {
        return plan.generation().primary(bucket);
    }

    int[] primaryBuckets() {
        return plan.generation().primaryOf(index);
    }

    boolean holds(int bucket) {
        return plan.generation().holds(index, bucket);
    }

    /** Whether this member updates a bucket itself: it is a holder and does not wait for late state. */
    boolean keeps(int bucket) {
        return holds(bucket) && !late.lacks(bucket);
    }

    BitSet keptBuckets() {
        BitSet kept = new BitSet();
        for (int b = 0; b < plan.generation().buckets(); b++) {
            kept.set(b, keeps(b));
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
