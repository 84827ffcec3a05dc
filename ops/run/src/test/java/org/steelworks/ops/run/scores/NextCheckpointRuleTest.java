package org.steelworks.ops.run.scores;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NextCheckpointRuleTest {
    private static final Optional<String> STILL_TRAINING = Optional.empty();
    private static final Optional<String> ENDED = Optional.of("the last step is done");

    @Test
    void shouldPickTheOldestUnscoredCheckpointEvenAfterTheRunEnds() {
        assertThat(NextCheckpointRule.decide(List.of(200L, 300L, 100L), Set.of(100L), STILL_TRAINING))
                .isEqualTo(new NextCheckpoint.Evaluate(200));
        assertThat(NextCheckpointRule.decide(List.of(200L, 300L), Set.of(100L, 200L), ENDED))
                .isEqualTo(new NextCheckpoint.Evaluate(300));
    }

    @Test
    void shouldWaitOnlyWhileTheRunIsTraining() {
        assertThat(NextCheckpointRule.decide(List.of(), Set.of(), STILL_TRAINING))
                .isEqualTo(new NextCheckpoint.Wait());
        assertThat(NextCheckpointRule.decide(List.of(100L), Set.of(100L), STILL_TRAINING))
                .isEqualTo(new NextCheckpoint.Wait());
        assertThat(NextCheckpointRule.decide(List.of(100L), Set.of(100L), ENDED))
                .isEqualTo(new NextCheckpoint.End("the last step is done"));
    }
}
