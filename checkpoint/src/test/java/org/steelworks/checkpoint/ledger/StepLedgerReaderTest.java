package org.steelworks.checkpoint.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.StepRecord;

class StepLedgerReaderTest {
    @TempDir
    Path folder;

    private static StepRecord step(long step) {
        return new StepRecord(
                step, StepRecord.Outcome.APPLIED, new Digest128(step, 7), null, (step - 1) * 2, step * 2, null);
    }

    @Test
    void shouldIgnoreAPartialLastLineWithoutModifyingTheFile() throws IOException {
        try (StepLedgerFile ledger = StepLedgerFile.open(new DirectoryStore(folder), "")) {
            for (long s = 1; s <= 1500; s++) {
                ledger.record(step(s));
            }
        }
        Path file = folder.resolve(StepLedgerFile.FILE);
        Files.writeString(file, "{\"step\":1501,\"outc", StandardOpenOption.APPEND);
        byte[] before = Files.readAllBytes(file);

        try (StepLedgerReader reader = StepLedgerReader.open(new DirectoryStore(folder), "")) {
            assertThat(reader.lastStep()).isEqualTo(1500);
            assertThat(reader.read(1)).isEqualTo(step(1));
            assertThat(reader.read(1500)).isEqualTo(step(1500));
            assertThat(reader.read(7)).isEqualTo(step(7));
            assertThatThrownBy(() -> reader.read(1501)).hasMessageContaining("1..1500");
        }
        assertThat(file).hasBinaryContent(before);
    }

    @Test
    void shouldNotCreateAMissingLedger() {
        assertThatThrownBy(() -> StepLedgerReader.open(new DirectoryStore(folder), ""))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("ledger.jsonl: there is no such file");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void shouldReadEveryStepAndPrefixOfALongLedger() throws IOException {
        int steps = 3 * 1024 + 100;
        DirectoryStore store = new DirectoryStore(folder);
        try (StepLedgerFile ledger = StepLedgerFile.open(store, "")) {
            for (long s = 1; s <= steps; s++) {
                ledger.record(step(s));
            }
        }
        Path file = folder.resolve(StepLedgerFile.FILE);
        assertThat(Files.size(file)).isGreaterThan(4 << 16);

        try (StepLedgerReader reader = StepLedgerReader.open(store, "")) {
            for (long s = 1; s <= steps; s++) {
                assertThat(reader.read(s)).isEqualTo(step(s));
            }
            for (long s : new long[] {3074, 3073, 3072, 2049, 2048, 1025, 1024, 1, 1026, 2052, steps}) {
                assertThat(reader.read(s)).isEqualTo(step(s));
            }
        }
        Path fork = Files.createDirectory(folder.resolve("fork"));
        StepPrefix.of(file, steps - 7).orElseThrow().copyTo(fork);
        assertThat(Files.readString(fork.resolve(StepLedgerFile.FILE)))
                .isEqualTo(String.join("\n", Files.readAllLines(file).subList(0, steps - 7)) + "\n");
    }

    @ParameterizedTest
    @ValueSource(ints = {-40, -5, 0, 1})
    void shouldFindAChapterAtTheEdgeOfTheFourthChunk(int distance) throws IOException {
        DirectoryStore store = new DirectoryStore(folder);
        // The line is longer than the tail in which the last step is sought first.
        Chapter chapter = new Chapter(2, 1, new Fingerprint(Map.of("threads", "2")), "why ".repeat(20_000));
        try (StepLedgerFile ledger = StepLedgerFile.open(store, "")) {
            ledger.record(step(1));
            ledger.record(step(2));
            ledger.begin(chapter);
        }
        Path file = folder.resolve(StepLedgerFile.FILE);
        List<String> lines = Files.readAllLines(file);
        String steps = lines.get(0) + "\n" + lines.get(1);
        Files.writeString(
                file, steps + " ".repeat((3 << 18) + distance - steps.length() - 1) + "\n" + lines.get(2) + "\n");

        assertThat(StepLedgerReader.chapter(store, "")).isEqualTo(chapter);
        assertThat(StepLedgerReader.lastStep(store, "")).isEqualTo(1);
    }
}
