package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BaseTest {
    @Test
    void shouldIgnoreTheParentDirectoryOfACheckpoint() {
        assertThat(Base.checkpoint(20, 19, "/var/lib/steel/jobs/pretrain-0001/checkpoints/step-00000020"))
                .isEqualTo(Base.checkpoint(20, 19, "step-00000020"));
    }
}
