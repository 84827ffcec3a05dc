package org.steelworks.ops.lab.drill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CampaignReportTest {
    private static final List<FaultOutcome> FAULTS = List.of(
            new FaultOutcome(new Fault(1, FaultKind.KILL_WORKER, 2, 0, 0), 1.2, 10, 0.8, ""),
            new FaultOutcome(new Fault(9, FaultKind.KILL_WORKER, 3, 0, 0), 9.1, 90, 4.5, ""),
            new FaultOutcome(new Fault(12, FaultKind.SCALE, 0, 0, 4), 12, 99, Double.NaN, "skipped: away"));

    @TempDir
    private Path folder;

    private static CampaignReport report(String hash, boolean sameLedger) {
        return new CampaignReport(
                3,
                15,
                400,
                FAULTS,
                new TimeBudget(52.5, 2.5, 5),
                Map.of(CpuCategory.COMPILERS, 31.0),
                hash,
                "ab",
                sameLedger);
    }

    @Test
    void shouldReportWhetherRecoveryTimeTargetsWereMet() throws IOException {
        report("ab", true).write(folder);

        String json = Files.readString(folder.resolve("campaign.json"));
        assertThat(json).contains("\"exact\" : true", "\"p50\" : 0.8", "\"p99\" : 4.5", "\"kept\" : false");
        assertThat(json).contains("\"kill_worker\" : {", "\"count\" : 2").doesNotContain("\"scale\" : {");
        assertThat(Files.readString(folder.resolve("campaign.html")))
                .contains("match those of a run without faults", "87.5 %", "0.80 s", "skipped: away");
    }

    @Test
    void shouldReportTheTimeBreakdown() throws IOException {
        report("ab", true).write(folder);

        assertThat(Files.readString(folder.resolve("campaign.json")))
                .contains(
                        "\"seconds\" : 60.0",
                        "\"effective_time\" : 0.875",
                        "\"stalled\" : 5.0",
                        "\"compilers\" : 31.0");
        assertThat(Files.readString(folder.resolve("campaign.html"))).contains("JVM compilers", "31 s");
    }

    @Test
    void shouldKeepItsJsonFormat() throws IOException {
        report("ac", true).write(folder);
        String json = Files.readString(folder.resolve("campaign.json"));

        assertThat(Path.of("src/test/resources/replies/campaign.json")).hasContent(json);
    }

    @Test
    void shouldNotBeExactIfHashOrLedgerDiffers() {
        assertThat(report("ab", true).exact()).isTrue();
        assertThat(report("ac", true).exact()).isFalse();
        assertThat(report("ab", false).exact()).isFalse();
    }
}
