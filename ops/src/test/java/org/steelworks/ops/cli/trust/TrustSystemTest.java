package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.run.files.AuditFile;

/** Tests that runs which start from a doubtful step are doubtful, with real workers. */
@Timeout(600)
class TrustSystemTest {
    @Test
    void shouldWarnAboutEveryRunThatStartsFromADoubtfulStep(@TempDir Path dir) throws IOException {
        Path recipe = TinyRun.write(dir, 20);
        Path parent = TrainedRun.reference(recipe, dir.resolve("parent"), 20).dir();
        Path child = dir.resolve("child");
        Files.writeString(parent.resolve(AuditFile.FILE), TrustCommandsTest.DISPUTED);

        CliRun train =
                CliRun.of("train", recipe, "--dir", child, "--set", "model.init=" + parent, "--set", "train.steps=2");
        CliRun export = CliRun.of("export", parent + "@12", "--out", dir.resolve("model"), "--allow-doubtful");
        CliRun compare = CliRun.of("compare", parent, child);

        assertThat(List.of(train, export, compare)).allSatisfy(command -> {
            assertThat(command.exitCode()).as(command.err()).isZero();
            assertThat(command.err()).contains("is doubtful", "after 10 may be wrong");
        });
        assertThat(train.err()).contains("starts from step 20 of " + parent, "Repair that run", "Done: step 2");
        assertThat(AuditFile.read(child).trustAt(2).inherited()).isTrue();
        assertThat(compare.out()).containsPattern("\ndoubtful .*\ndoubtful ");
    }
}
