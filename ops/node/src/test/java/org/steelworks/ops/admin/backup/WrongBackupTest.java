package org.steelworks.ops.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.JournalMark;

/** A damaged backup is refused, or gives the bytes that were saved. */
class WrongBackupTest implements Fuzzed {
    private static final String LEDGER = "step 1\n".repeat(20);

    @Override
    public List<MalformedInputs> readers(Path folder) throws IOException {
        Path node = Files.createDirectories(folder.resolve("node"));
        FactFolder.in(node).write(Fact.of(Fact.MARK, 1, JournalMark.EMPTY));
        Files.writeString(node.resolve("ledger"), LEDGER);
        Path file = folder.resolve("backup.zip");
        NodeBackup.write(node, file, true, (done, total) -> {});
        return List.of(
                new MalformedInputs(List.of(Files.readAllBytes(file)), BackupArchive.Damaged.class, 64 << 20, bytes -> {
                    Files.write(file, bytes);
                    Path copy = folder.resolve("copy");
                    Disk.delete(copy);
                    NodeRestore.run(file, copy, null, (done, total) -> {});
                    assertThat(copy.resolve("ledger")).hasContent(LEDGER);
                }));
    }

    @Test
    void shouldRefuseOrRestoreMutatedBackups(@TempDir Path folder) throws Exception {
        readers(folder).get(0).run(1500, new Random(1));
    }
}
