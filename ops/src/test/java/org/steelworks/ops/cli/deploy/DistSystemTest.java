package org.steelworks.ops.cli.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.testkit.TinyModel;

/** Follows the installation guide from {@code steel dist} to a run. */
@Tag("long")
@Timeout(1800)
class DistSystemTest {
    @TempDir
    Path dir;

    @Test
    void shouldTrainFromTheArchiveWithoutTheCheckout() throws Exception {
        // A build in the real checkout would replace the classes that this test runs on.
        shell(
                "mkdir checkout; tar -C \"$CHECKOUT\" --exclude=target -cf - steel pom.xml .mvn .ci README.md README.zh.md"
                        + " SECURITY.md LICENSE NOTICE docs cluster-core data-actors gpu-actors checkpoint eval ops | tar -C checkout -xf -");
        shell("checkout/steel dist; mv checkout/target/steelworks-* .; rm -r checkout");
        shell("sha256sum -c steelworks-*.sha256; tar xzf steelworks-*.tar.gz; mv steelworks-*/ installed");
        TinyRun.write(dir, 3);

        shell("installed/steel train tiny.yaml --dir run --workers 1");

        assertThat(new TrainedRun(dir.resolve("run")).steps()).isEqualTo(3);
        assertThat(dir.resolve("installed/THIRD-PARTY-NOTICES.txt")).content().contains("pekko", "Apache License");
        assertThat(dir.resolve("installed/share/man/man1/steel-prepare.1")).isNotEmptyFile();
        assertThat(dir.resolve("installed/share/completion/steel.bash")).isNotEmptyFile();
        assertThatBenchmarksReportTheArchivesCommit();
    }

    private void assertThatBenchmarksReportTheArchivesCommit() throws Exception {
        // The copied checkout is no Git repository, so its archive has the commit "unknown".
        Files.writeString(dir.resolve("installed/lib/commit"), "0123456789ab\n");

        shell("installed/steel bench checkpoint --hidden 16 --layers 1 --heads 2 --intermediate 32 --experts 2"
                + " --div 1 --vocab 64 --seq 16 --pairs 1 --json >bench.json");

        JsonNode report = new ObjectMapper().readTree(dir.resolve("bench.json").toFile());
        assertThat(report.at("/machine/commit").asText()).isEqualTo("0123456789ab");
    }

    private void shell(String script) throws Exception {
        Path log = dir.resolve("shell.log");
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("CHECKOUT", TinyModel.home().toString());
        Process process = builder.start();
        try {
            assertThat(process.waitFor())
                    .as("%s%n%s", script, Files.readString(log))
                    .isZero();
        } finally {
            SteelProcess.kill(process);
        }
    }
}
