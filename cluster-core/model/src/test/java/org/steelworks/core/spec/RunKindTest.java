package org.steelworks.core.spec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RunKindTest {
    @Test
    void shouldKnowWhichJobsTakeWorkers() {
        assertThat(RunKind.ofJob("prepare").trains()).isFalse();
        assertThat(RunKind.ofJob("pretrain").trains()).isTrue();
    }

    /** Nodes of two builds may be in one cluster while it is renewed, and a page must show all of its jobs. */
    @Test
    void shouldTakeAKindOfANewerBuildForTraining() {
        assertThat(RunKind.of("distill")).isEmpty();
        assertThat(RunKind.ofJob("distill").trains()).isTrue();
        assertThat(RunKind.ofJob("distill").progress()).isEqualTo("step");
    }
}
