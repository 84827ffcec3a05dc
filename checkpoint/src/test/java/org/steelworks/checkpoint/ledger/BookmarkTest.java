package org.steelworks.checkpoint.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.ledger.StepRecord;

class BookmarkTest {
    private static final int STEPS = 6000;
    private static final Chapter SECOND_CHAPTER = new Chapter(2, 5, new Fingerprint(Map.of("threads", "2")), "threads");

    @TempDir
    Path folder;

    private DirectoryStore store;
    private Path file;

    private static StepRecord step(long step) {
        return new StepRecord(step, StepRecord.Outcome.APPLIED, new Digest128(step, step), null, step - 1, step, null);
    }

    private static void appendThrough(StepLedgerFile ledger, long last) throws IOException {
        while (ledger.lastStep() < last) {
            ledger.record(step(ledger.lastStep() + 1));
        }
        ledger.sync();
    }

    @BeforeEach
    void writeLedger() throws IOException {
        store = new DirectoryStore(folder);
        file = folder.resolve(StepLedgerFile.FILE);
        try (StepLedgerFile ledger = StepLedgerFile.open(store, "")) {
            appendThrough(ledger, 9);
            ledger.begin(SECOND_CHAPTER);
            appendThrough(ledger, 20);
            ledger.fork(
                    new Fork("parent", 20, List.of(new Fork.Change("train.steps", "1", "2"))),
                    SECOND_CHAPTER.fingerprint());
            appendThrough(ledger, STEPS - 10);
            appendThrough(ledger, STEPS);
        }
    }

    /** Corrupts the first line, so that any full scan fails. */
    private static void corruptFirstLine(Path path) throws IOException {
        Files.writeString(path, "?", StandardOpenOption.WRITE);
    }

    private void assertResumesAfter(long last) throws IOException {
        try (StepLedgerFile ledger = StepLedgerFile.open(store, "")) {
            assertThat(ledger.lastStep()).isEqualTo(last);
            assertThat(ledger.chapters())
                    .hasSize(3)
                    .startsWith(Chapter.first(null), SECOND_CHAPTER)
                    .endsWith(StepLedgerReader.chapter(store, ""));
            appendThrough(ledger, last + 1);
            for (long step : new long[] {5, 6, 21, 3000, last, last + 1}) {
                assertThat(ledger.read(step)).isEqualTo(step(step));
            }
        }
    }

    @Test
    void shouldSkipOldLinesOnResumeButNotOnVerification() throws IOException {
        corruptFirstLine(file);
        Files.writeString(file, "{\"step\":", StandardOpenOption.APPEND);

        assertThat(StepLedgerReader.lastStep(store, "")).isEqualTo(STEPS);
        assertResumesAfter(STEPS);
        assertThatThrownBy(() -> StepLedgerReader.open(store, "")).hasMessageContaining("line 1");
    }

    @Test
    void shouldBeRebuiltIfMissingOrDamaged() throws IOException {
        Path bookmarkFile = folder.resolve("bookmarks/ledger.jsonl.mark");
        String text = Files.readString(bookmarkFile, StandardCharsets.ISO_8859_1);
        long last = STEPS;
        for (String damaged : List.of("", "\u00ff" + text, text.substring(0, 40), text.replace("5990", "5991"))) {
            Files.writeString(bookmarkFile, damaged, StandardCharsets.ISO_8859_1);
            assertResumesAfter(last++);
        }
        Files.delete(bookmarkFile);
        assertResumesAfter(last++);
        corruptFirstLine(file);
        assertResumesAfter(last);
    }

    @Test
    void shouldBeIgnoredForATruncatedOrDifferentFile() throws IOException {
        List<String> lines = Files.readAllLines(file);
        Files.write(file, lines.subList(0, lines.size() - 100));
        assertResumesAfter(STEPS - 100);

        Files.write(file, lines.subList(1, lines.size()));
        assertThatThrownBy(() -> StepLedgerFile.open(store, "")).hasMessageContaining("expected step 1");
    }

    @Test
    void shouldNotPersistAnEmptyChapter() throws IOException {
        try (JsonLinesFile metrics = JsonLinesFile.openAtBookmark(store, "", "metrics.jsonl")) {
            for (int step = 1; step <= 600; step++) {
                metrics.appendStep(JsonNodeFactory.instance.objectNode().put("step", step), 1000);
            }
            metrics.beginChapter(2, 100);
            metrics.sync();
        }
        corruptFirstLine(folder.resolve("metrics.jsonl"));

        try (JsonLinesFile metrics = JsonLinesFile.openAtBookmark(store, "", "metrics.jsonl")) {
            assertThat(List.of(metrics.chapter(), metrics.lastStep(), metrics.lines()))
                    .containsExactly(1L, 600L, 600L);
        }
    }

    @Test
    void shouldBeSavedAfterEachIntervalAndCompareTheBytesBeforeIt() throws IOException {
        int interval = 512 << 10;
        byte[] bytes = new byte[3 * interval + 9];
        new SplittableRandom(1).nextBytes(bytes);
        Files.write(folder.resolve("log"), bytes);
        Bookmark writer = new Bookmark(store, "", "log", "log");
        Bookmark reader = new Bookmark(store, "", "log", "log");

        for (int round = 1; round <= 3; round++) {
            writer.saveIfDue((long) round * interval - 1, () -> -1);
            assertThat(reader.read(Integer.class).orElse(0)).isEqualTo(round - 1);
            int state = round;
            writer.saveIfDue((long) round * interval, () -> state);
            assertThat(reader.read(Integer.class)).contains(round);
        }
        int compared = 16 << 10;
        for (int distance : new int[] {0, 1, compared, compared + 1}) {
            byte[] changed = bytes.clone();
            changed[3 * interval - distance] ^= 1;
            Files.write(folder.resolve("log"), changed);
            assertThat(reader.read(Integer.class).isEmpty())
                    .as("ignored after a change %d bytes before it", distance)
                    .isEqualTo(distance == 1 || distance == compared);
        }
    }
}
