package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MissingFolderRuleTest {
    @Test
    void shouldNotRestartFromScratchIfTheFilesAreOnAnotherNode() {
        assertThat(MissingFolderRule.refusal("/runs/a", 1, true))
                .startsWith("its folder /runs/a is not on the control node")
                .contains("steel.jobs.dir");
    }

    @Test
    void shouldAllowAFreshStartAtStepZeroOrIfNoOtherNodeHadTheFolder() {
        assertThat(MissingFolderRule.refusal("/runs/a", 0, true)).isEmpty();
        assertThat(MissingFolderRule.refusal("/runs/a", 7, false))
                .as("no other node had the folder")
                .isEmpty();
    }
}
