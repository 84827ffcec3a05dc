package org.steelworks.ops.run.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.testkit.TinyModel;

class CheckpointScrubTest {
    @TempDir
    private Path run;

    @Test
    void checksEveryCheckpointInTurnAndReportsDamage() throws IOException {
        TinyModel.writeRun(run, 10, 20, 30);
        flipBit(run.resolve("checkpoints/step-00000020"));
        CheckpointScrub scrub = new CheckpointScrub(run.resolve("checkpoints"));

        assertThat(scrub.checkNext()).as("step 30").isEmpty();
        assertThat(scrub.checkNext()).hasValueSatisfying(fault -> {
            assertThat(fault.step()).isEqualTo(20);
            assertThat(fault.reason()).startsWith("the checkpoint of step 20 is damaged and will be skipped: ");
        });
        assertThat(scrub.checkNext()).as("step 10").isEmpty();
        assertThat(scrub.checkNext()).as("step 30 again").isEmpty();
        assertThat(scrub.checkNext()).isPresent();
    }

    private static void flipBit(Path checkpoint) throws IOException {
        try (Stream<Path> files = Files.list(checkpoint)) {
            Path file = files.filter(entry -> entry.toString().endsWith(".safetensors"))
                    .findFirst()
                    .orElseThrow();
            try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                bytes.seek(bytes.length() / 2);
                int value = bytes.read();
                bytes.seek(bytes.length() / 2);
                bytes.write(value ^ 4);
            }
        }
    }
}
