package org.steelworks.core.spec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RunKindTest {
    @Test
    void shouldIdentifyTrainingJobs() {
        assertThat(RunKind.ofJob("prepare").trains()).isFalse();
        assertThat(RunKind.ofJob("pretrain").trains()).isTrue();
    }

    /** A cluster may mix two builds during a rolling upgrade, and the dashboard must still show every job. */
    @Test
    void shouldTreatAnUnknownKindAsTraining() {
        assertThat(RunKind.of("distill")).isEmpty();
        assertThat(RunKind.ofJob("distill").trains()).isTrue();
        assertThat(RunKind.ofJob("distill").progressUnit()).isEqualTo("step");
    }
}
