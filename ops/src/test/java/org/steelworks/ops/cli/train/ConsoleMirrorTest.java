package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleMirrorTest {
    @TempDir
    private Path dir;

    @Test
    void anInterruptedRestoreOfAPipelineContinuesWithItsOtherStages() throws IOException {
        List<Path> stages = List.of(dir.resolve("1-pretrain"), dir.resolve("2-sft"), dir.resolve("3-dpo"));

        writeLedger(ConsoleMirror.restoreOrder(stages).get(0));

        assertThat(ConsoleMirror.restoreOrder(stages)).containsExactly(stages.get(1), stages.get(0));
    }

    @Test
    void restoresNothingIfTheFirstStageExistsLocally() throws IOException {
        List<Path> stages = List.of(dir.resolve("1-pretrain"), dir.resolve("2-sft"));

        writeLedger(stages.get(0));

        assertThat(ConsoleMirror.restoreOrder(stages)).isEmpty();
    }

    private static void writeLedger(Path stage) throws IOException {
        Files.writeString(Files.createDirectories(stage).resolve("ledger.jsonl"), "{}\n");
    }
}
