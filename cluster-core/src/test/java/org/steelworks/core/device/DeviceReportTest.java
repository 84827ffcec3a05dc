package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.found;

import java.util.List;
import org.junit.jupiter.api.Test;

class DeviceReportTest {
    private static final Exclusion CARD = new Exclusion(WRONG, true, 1, "GPU-1", "a/w0");
    private static final Exclusion CPU = new Exclusion(WRONG, false, 2, "b/w0", "b/w0");
    private static final DeviceReport EXCLUDED = new DeviceReport(List.of(), List.of(CARD, CPU), List.of());
    private static final Dispute DISPUTE = new Dispute("job", List.of("GPU-1", "GPU-2"), WRONG, 500);

    private static boolean explains(Finding finding) {
        return new DeviceReport(List.of(finding), List.of(), List.of())
                .explanationOf(DISPUTE)
                .isPresent();
    }

    @Test
    void shouldFindAnExclusionByItsCardOrByTheNameThatStandsForItsDevice() {
        assertThat(EXCLUDED.exclusionOf("c/w0", "GPU-1")).contains(CARD);
        assertThat(EXCLUDED.exclusionOf("b/w0", "GPU-2")).contains(CPU);
        assertThat(EXCLUDED.exclusionOf("a/w0", "")).isEmpty();
        assertThat(List.of(EXCLUDED.excludes("GPU-1"), EXCLUDED.excludes("a/w0")))
                .containsExactly(true, false);
    }

    @Test
    void shouldTolerateOnlyAnOpenFindingWhoseDeviceAndWorkerAreNotExcluded() {
        assertThat(EXCLUDED.tolerates(finding("GPU-2", "a/w0", 0, 0))).isTrue();
        assertThat(EXCLUDED.tolerates(finding("GPU-2", "a/w0", 0, 2000))).isFalse();
        assertThat(EXCLUDED.tolerates(finding("GPU-1", "c/w0", 0, 0))).isFalse();
        assertThat(EXCLUDED.tolerates(finding("GPU-2", "b/w0", 0, 0))).isFalse();
    }

    @Test
    void shouldExplainADisputeOnlyByAProvenFindingAboutOneOfItsDevices() {
        assertThat(explains(finding("GPU-2", "a/w0", 0, 0))).isTrue();
        assertThat(explains(finding("GPU-3", "a/w0", 0, 0))).isFalse();
        assertThat(explains(new Finding("GPU-2", "a/w0", "finder", WRONG, false, 1000, 0, 0)))
                .isFalse();
    }

    @Test
    void shouldExplainOnlyADisputeBetweenTheLastCleanAuditAndTheReadmission() {
        assertThat(explains(finding("GPU-2", "a/w0", 500, 501))).isTrue();
        assertThat(explains(finding("GPU-2", "a/w0", 501, 0))).isFalse();
        assertThat(explains(finding("GPU-2", "a/w0", 0, 500))).isFalse();
    }

    @Test
    void shouldKeepFindingsAndExclusionsWithoutDisputes() {
        List<Finding> findings = found("a/w0", 0, 0);

        assertThat(new DeviceReport(findings, List.of(CARD), List.of(DISPUTE)).withoutDisputes())
                .isEqualTo(new DeviceReport(findings, List.of(CARD), List.of()));
    }
}
