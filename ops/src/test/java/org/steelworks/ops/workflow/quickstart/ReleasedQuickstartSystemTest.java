package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.workflow.text.FittedLine;

/**
 * Tests resuming an unfinished quickstart written by the first release. The archived folder has its own corpus,
 * tokenizer, model and step count.
 */
@Timeout(900)
class ReleasedQuickstartSystemTest {
    private static final int STEPS = 280;
    private static final int EXTRA_STEPS = 3;

    private static final class SimulatedInterrupt extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** The short forms are {@link QuickstartSystemTest} and {@code ReleasedFoldersSystemTest}. */
    @Test
    @Tag("long")
    void shouldResumeWithTheRecipeInItsFolder(@TempDir Path folder) throws Exception {
        unpack(folder);
        Path ledger = folder.resolve("run/ledger.jsonl");
        List<String> ledgerBefore = Files.readAllLines(ledger);

        QuickstartConsole console = new QuickstartConsole() {
            @Override
            public void println(String line) {}

            @Override
            public void progress(String stage, double fraction, FittedLine detail) {
                if (stage.equals(Stage.TRAIN.title()) && fraction * STEPS > ledgerBefore.size() + EXTRA_STEPS - 0.5) {
                    throw new SimulatedInterrupt();
                }
            }
        };
        assertThatThrownBy(() -> new QuickstartRun(new QuickstartSpec(folder, 2, 0, true, 0, null), console).run())
                .isInstanceOf(SimulatedInterrupt.class);

        List<String> ledgerAfter = Files.readAllLines(ledger);
        assertThat(ledgerAfter)
                .hasSizeGreaterThanOrEqualTo(ledgerBefore.size() + EXTRA_STEPS)
                .startsWith(ledgerBefore.toArray(String[]::new));
    }

    private static void unpack(Path folder) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(
                ReleasedQuickstartSystemTest.class.getResourceAsStream("/released/quickstart.zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = folder.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }
}
