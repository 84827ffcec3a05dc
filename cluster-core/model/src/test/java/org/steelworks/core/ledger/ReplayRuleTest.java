package org.steelworks.core.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.Digest128;

class ReplayRuleTest {
    private static final Digest128 GRADIENT_DIGEST = new Digest128(1, 2);
    private static final Digest128 WEIGHTS_DIGEST = new Digest128(3, 4);
    private static final StepRecord RECORDED =
            new StepRecord(7, StepRecord.Outcome.APPLIED, GRADIENT_DIGEST, WEIGHTS_DIGEST, 48, 56, null);

    @Test
    void shouldMatchIfAllFieldsAreEqual() {
        ReplayRule.Decision decision = ReplayRule.decide(
                RECORDED, new StepRecord(7, StepRecord.Outcome.APPLIED, GRADIENT_DIGEST, WEIGHTS_DIGEST, 48, 56, null));

        assertThat(decision).isInstanceOf(ReplayRule.Matches.class);
        assertThat(decision.reason()).contains("step 7").contains("weights digest");
    }

    @Test
    void shouldCompareWeightDigestsOnlyIfBothHaveOne() {
        ReplayRule.Decision decision = ReplayRule.decide(
                RECORDED, new StepRecord(7, StepRecord.Outcome.APPLIED, GRADIENT_DIGEST, null, 48, 56, null));

        assertThat(decision).isInstanceOf(ReplayRule.Matches.class);
        assertThat(decision.reason()).doesNotContain("weights digest");
    }

    @Test
    void shouldNameEveryDifferingField() {
        StepRecord other = new StepRecord(7, StepRecord.Outcome.SKIPPED, WEIGHTS_DIGEST, GRADIENT_DIGEST, 49, 57, null);

        ReplayRule.Decision decision = ReplayRule.decide(RECORDED, other);

        assertThat(decision).isInstanceOf(ReplayRule.Differs.class);
        assertThat(decision.reason())
                .contains("outcome was applied, now skipped")
                .contains("gradient digest was " + GRADIENT_DIGEST.hex() + ", now " + WEIGHTS_DIGEST.hex())
                .contains("weights digest was " + WEIGHTS_DIGEST.hex())
                .contains("first sample was 48, now 49")
                .contains("end sample was 56, now 57");
    }

    @Test
    void shouldRejectInvalidRecords() {
        assertThatThrownBy(() ->
                        new StepRecord(0, StepRecord.Outcome.APPLIED, GRADIENT_DIGEST, WEIGHTS_DIGEST, 0, 1, null))
                .hasMessageContaining("count from 1");
        assertThatThrownBy(() ->
                        new StepRecord(1, StepRecord.Outcome.APPLIED, GRADIENT_DIGEST, WEIGHTS_DIGEST, 5, 4, null))
                .hasMessageContaining("[5, 4)");
    }
}
