package org.steelworks.data.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class FeedPlanTest {

    @Test
    void shouldSplitAStepIntoLeaves() {
        FeedPlan plan = new FeedPlan(512, 8, 8);
        assertThat(plan.leaves()).isEqualTo(8);
        assertThat(plan.step(1)).isEqualTo(new SampleRange(0, 512));
        assertThat(plan.leaf(1, 0)).isEqualTo(new SampleRange(0, 64));
        assertThat(plan.leaf(3, 7)).isEqualTo(new SampleRange(2 * 512 + 7 * 64, 64));
        assertThat(plan.nextSample(3)).isEqualTo(plan.step(4).first());
    }

    @Test
    void shouldUseEverySampleOnceInAStep() {
        FeedPlan plan = new FeedPlan(24, 2, 3);
        long next = plan.step(5).first();
        for (int leaf = 0; leaf < plan.leaves(); leaf++) {
            assertThat(plan.leaf(5, leaf).first()).isEqualTo(next);
            next = plan.leaf(5, leaf).end();
        }
        assertThat(next).isEqualTo(plan.step(5).end());
    }

    @Test
    void shouldRejectAnIndivisibleBatchAndOutOfRangeArguments() {
        assertThatThrownBy(() -> new FeedPlan(512, 8, 3)).hasMessageContaining("global_batch 512");
        assertThatThrownBy(() -> new FeedPlan(0, 1, 1)).isInstanceOf(IllegalArgumentException.class);
        FeedPlan plan = new FeedPlan(8, 2, 1);
        assertThatThrownBy(() -> plan.leaf(1, 4)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> plan.step(0)).hasMessageContaining("count from 1");
    }
}
