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
    private static final Chapter SECOND = new Chapter(2, 5, new Fingerprint(Map.of("threads", "2")), "threads");

    @TempDir
    Path folder;

    private DirectoryStore store;
    private Path file;

    private static StepRecord step(long step) {
        return new StepRecord(step, StepRecord.Outcome.APPLIED, new Digest128(step, step), null, step - 1, step, null);
    }

    private static void fill(StepLedgerFile ledger, long last) throws IOException {
        while (ledger.lastStep() < last) {
            ledger.record(step(ledger.lastStep() + 1));
        }
        ledger.sync();
    }

    @BeforeEach
    void write() throws IOException {
        store = new DirectoryStore(folder);
        file = folder.resolve(StepLedgerFile.FILE);
        try (StepLedgerFile ledger = StepLedgerFile.open(store, "")) {
            fill(ledger, 9);
            ledger.begin(SECOND);
            fill(ledger, 20);
            ledger.fork(
                    new Fork("parent", 20, List.of(new Fork.Change("train.steps", "1", "2"))), SECOND.fingerprint());
            fill(ledger, STEPS - 10);
            fill(ledger, STEPS);
        }
    }

    /** Corrupts the first line, so that any full scan fails. */
    private static void damageStart(Path lines) throws IOException {
        Files.writeString(lines, "?", StandardOpenOption.WRITE);
    }

    private void assertContinuesAfter(long last) throws IOException {
        try (StepLedgerFile ledger = StepLedgerFile.open(store, "")) {
            assertThat(ledger.lastStep()).isEqualTo(last);
            assertThat(ledger.chapters())
                    .hasSize(3)
                    .startsWith(Chapter.first(null), SECOND)
                    .endsWith(StepLedgerReader.chapter(store, ""));
            fill(ledger, last + 1);
            for (long step : new long[] {5, 6, 21, 3000, last, last + 1}) {
                assertThat(ledger.read(step)).isEqualTo(step(step));
            }
        }
    }

    @Test
    void shouldSkipOldLinesOnResumeButNotOnVerification() throws IOException {
        damageStart(file);
        Files.writeString(file, "{\"step\":", StandardOpenOption.APPEND);

        assertThat(StepLedgerReader.lastStep(store, "")).isEqualTo(STEPS);
        assertContinuesAfter(STEPS);
        assertThatThrownBy(() -> StepLedgerReader.open(store, "")).hasMessageContaining("line 1");
    }

    @Test
    void shouldBeRebuiltIfMissingOrDamaged() throws IOException {
        Path mark = folder.resolve("bookmarks/ledger.jsonl.mark");
        String text = Files.readString(mark, StandardCharsets.ISO_8859_1);
        long last = STEPS;
        for (String damaged : List.of("", "\u00ff" + text, text.substring(0, 40), text.replace("5990", "5991"))) {
            Files.writeString(mark, damaged, StandardCharsets.ISO_8859_1);
            assertContinuesAfter(last++);
        }
        Files.delete(mark);
        assertContinuesAfter(last++);
        damageStart(file);
        assertContinuesAfter(last);
    }

    @Test
    void shouldBeIgnoredForATruncatedOrDifferentFile() throws IOException {
        List<String> lines = Files.readAllLines(file);
        Files.write(file, lines.subList(0, lines.size() - 100));
        assertContinuesAfter(STEPS - 100);

        Files.write(file, lines.subList(1, lines.size()));
        assertThatThrownBy(() -> StepLedgerFile.open(store, "")).hasMessageContaining("expected step 1");
    }

    @Test
    void shouldNotRememberAChapterThatHasNoLineYet() throws IOException {
        try (JsonLinesFile metrics = JsonLinesFile.openAtBookmark(store, "", "metrics.jsonl")) {
            for (int step = 1; step <= 600; step++) {
                metrics.appendStep(JsonNodeFactory.instance.objectNode().put("step", step), 1000);
            }
            metrics.beginChapter(2, 100);
            metrics.sync();
        }
        damageStart(folder.resolve("metrics.jsonl"));

        try (JsonLinesFile metrics = JsonLinesFile.openAtBookmark(store, "", "metrics.jsonl")) {
            assertThat(List.of(metrics.chapter(), metrics.lastStep(), metrics.lines()))
                    .containsExactly(1L, 600L, 600L);
        }
    }
}
