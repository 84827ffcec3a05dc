package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.example.MarkedToken.target;

import org.junit.jupiter.api.Test;

class SftTokenCountsTest {
    @Test
    void shouldCountThePrefixOnceAndNothingFromTheLastTargetOn() {
        SftTokenCounts counts = new SftTokenCounts();
        counts.add(new int[] {1, 2, 3, 4, target(5), target(6), 7});
        assertThat(counts.sharedPrefix()).isEqualTo(3);
        counts.add(new int[] {1, 2, 8, 4, target(5)});

        assertThat(counts.sharedPrefix()).isEqualTo(2);
        // 1 2, then 3 4 5 and 8 4
        assertThat(counts.layerPositions(12)).isEqualTo(7);
        assertThat(counts.layerPositions(24)).isEqualTo(12);
        assertThat(counts.headPositions(12)).isEqualTo(3);
    }
}
