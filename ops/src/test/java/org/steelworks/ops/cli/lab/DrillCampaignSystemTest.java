package org.steelworks.ops.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.lab.drill.DrillRun;

/**
 * Tests {@code steel drill campaign}, the fault-injection run, end to end. {@code CampaignSystemTest} is a faster
 * version.
 */
@Tag("long")
class DrillCampaignSystemTest {
    private static final List<String> SMALL_JVM_FLAGS =
            List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m");
    private static final int SECONDS = 30;

    @TempDir
    private Path dir;

    /** Creates a home folder whose launcher starts the classes under test without building. */
    private Path home() throws IOException {
        String command = SteelProcess.builder(SMALL_JVM_FLAGS, List.of()).command().stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path home = Files.createDirectory(dir.resolve("home"));
        Path launcher = Files.writeString(home.resolve("steel"), "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        return home;
    }

    @Test
    void shouldReportABitIdenticalRunWithMoreMachinesThanWorkers() throws Exception {
        Path log = dir.resolve("campaign.log");
        Path drill = dir.resolve("drill");
        Process campaign = SteelProcess.start(
                log,
                List.of("-Dsteel.home=" + home()),
                List.of(
                        "drill",
                        "campaign",
                        "--machines=" + (DrillRun.MAX_WORKERS + 1),
                        "--warm-up=5s",
                        "--mtbf=10s",
                        "--for=" + SECONDS + "s",
                        "--seed=2",
                        "--dir=" + drill));
        try {
            assertThat(campaign.waitFor(20, TimeUnit.MINUTES)).isTrue();
        } finally {
            campaign.destroy();
        }

        assertThat(campaign.exitValue()).as(Files.readString(log)).isZero();
        assertThat(log).content().contains("with 1 to " + DrillRun.MAX_WORKERS + " workers", "Exact: ");
        JsonNode report =
                new ObjectMapper().readTree(drill.resolve("campaign.json").toFile());
        assertThat(report.path("faults")).isNotEmpty();
        assertThat(report.path("hash").asText())
                .isNotEmpty()
                .isEqualTo(report.path("calm_hash").asText());
        assertThat(report.path("seconds").asDouble()).isGreaterThanOrEqualTo(SECONDS);
        double breakdownSeconds = 0;
        for (JsonNode part : report.path("time_seconds")) {
            breakdownSeconds += part.asDouble();
        }
        // each of the four values is rounded to a millisecond
        assertThat(breakdownSeconds).isCloseTo(report.path("seconds").asDouble(), within(0.002));
        assertThat(report.path("effective_time").asDouble()).isStrictlyBetween(0.0, 1.0);
        assertThat(drill.resolve("campaign.html")).content().contains("a run without faults");
    }
}
