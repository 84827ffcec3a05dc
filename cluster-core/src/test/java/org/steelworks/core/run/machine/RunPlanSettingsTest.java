package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RunPlanSettingsTest {
    @Test
    void shouldCountTwelveBytesOfStatePerParameter() {
        assertThat(new PlanSettingsBuilder()
                        .buckets(2_000_000_000, 1_000_000_000)
                        .build()
                        .stateBytes())
                .isEqualTo(36_000_000_000L);
    }

    @Test
    void shouldTurnOffAuditsAndKeepEverythingElse() {
        PlanSettingsBuilder settings = new PlanSettingsBuilder()
                .leaves(16)
                .workers(3, 5)
                .replicas(4)
                .lastStep(77)
                .skipNonFinite()
                .saveEveryNs(99);
        RunPlanSettings expected = settings.audits(AuditSettings.OFF).build();

        assertThat(settings.audits(new AuditSettings(8, false, false)).build().withoutAudits())
                .isEqualTo(expected);
    }
}
