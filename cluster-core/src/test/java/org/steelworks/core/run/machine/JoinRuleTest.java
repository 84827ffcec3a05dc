package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JoinRuleTest {
    /** A step lasts as long as its largest range, and each leaf takes 3 s. */
    @ParameterizedTest
    @CsvSource({"8, 1, 2, 12", "8, 2, 4, 6", "8, 2, 3, 3", "7, 2, 7, 9", "9, 2, 3, 6", "8, 4, 5, 0"})
    void shouldRepeatAStepOnlyIfLessTimeWasSpentThanTheJoinSaves(
            int leaves, int members, int membersAfterJoin, double savedSeconds) {
        assertThat(JoinRule.repeatsStep(leaves, members, membersAfterJoin, 3, savedSeconds - 0.01))
                .isTrue();
        assertThat(JoinRule.repeatsStep(leaves, members, membersAfterJoin, 3, savedSeconds))
                .isFalse();
    }

    @Test
    void shouldNotRepeatAStepBeforeALeafWasTimed() {
        assertThat(JoinRule.repeatsStep(8, 1, 8, 0, 0)).isFalse();
    }
}
