package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VerifyFollowerTest {
    @Test
    void shouldRecognizeAJobIdByItsKind() {
        assertThat(VerifyFollower.isJob("pretrain-0003")).isTrue();
        assertThat(VerifyFollower.isJob("grpo-12")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"run", "run-2", "my/pretrain-0003", "pretrain-", "-3", "pretrain-0003-old", "/pretrain-1"})
    void shouldTreatOtherArgumentsAsFolders(String argument) {
        assertThat(VerifyFollower.isJob(argument)).isFalse();
    }
}
