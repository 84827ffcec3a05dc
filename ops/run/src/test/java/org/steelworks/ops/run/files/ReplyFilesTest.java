package org.steelworks.ops.run.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.ReplyStore;

class ReplyFilesTest {
    @TempDir
    private Path run;

    private long ledgerStep;

    private ReplyFiles writer() {
        return ReplyFiles.writer(run, () -> ledgerStep, 2);
    }

    private static ReplyKey key(long step, int microBatch) {
        return new ReplyKey(step, new Digest128(0, microBatch));
    }

    private Path first() {
        return run.resolve("replies/steps-1-100.jsonl");
    }

    private List<String> read(long step, int microBatch) throws IOException {
        return ReplyFiles.reader(run).entries(key(step, microBatch));
    }

    /** Records steps of two micro-batches. */
    private void train(ReplyFiles files, long lastStep) throws IOException {
        for (; ledgerStep < lastStep; ledgerStep++) {
            for (int microBatch = 0; microBatch < 2; microBatch++) {
                files.append(key(ledgerStep + 1, microBatch), "[" + (ledgerStep + 1) + "," + microBatch + "]");
            }
        }
    }

    @Test
    void shouldKeepReadableEntriesInTheirOrderWithoutDuplicates() throws IOException {
        assertThat(read(1, 0)).isEmpty();
        assertThat(run).isEmptyDirectory();

        for (String entry : List.of("{\"reply\":\"房间 21\"}", "[2]", "{\"reply\":\"房间 21\"}", "[1]")) {
            writer().append(key(7, 1), entry);
        }

        assertThat(read(7, 1)).containsExactly("{\"reply\":\"房间 21\"}", "[2]", "[1]");
        assertThat(read(7, 0)).isEmpty();
        assertThat(read(8, 1)).isEmpty();
        JsonNode line = new ObjectMapper().readTree(Files.readAllLines(first()).get(0));
        assertThat(line.path("step").asInt()).isEqualTo(7);
        assertThat(line.at("/entry/reply").asText()).isEqualTo("房间 21");
    }

    @Test
    void shouldReadOnlyTheFileOfAStepAndReturnToItAfterARollback() throws IOException {
        ReplyFiles files = writer();
        train(files, 2 * ReplyFiles.STEPS_PER_FILE + 5);
        ledgerStep = 99;
        files.append(key(100, 1), "[0]");
        Files.writeString(run.resolve("replies/steps-101-200.jsonl"), "damage\n");

        assertThat(ReplyFiles.list(run))
                .map(file -> file.getFileName().toString())
                .containsExactly("steps-1-100.jsonl", "steps-101-200.jsonl", "steps-201-300.jsonl");
        assertThat(read(100, 1)).containsExactly("[100,1]", "[0]");
        assertThat(read(201, 0)).containsExactly("[201,0]");
        assertThatThrownBy(() -> read(101, 0)).isInstanceOf(ReplyStore.DamagedRecord.class);
    }

    @Test
    void shouldStoreEntriesUpToTheLimit() throws IOException {
        String chunks = "1".repeat(2 * ReplyFile.CHUNK_BYTES + 7);
        String largest = "2".repeat(ReplyRecord.MAX_ENTRY_BYTES);
        ReplyFiles files = writer();
        files.append(key(1, 0), chunks);
        files.append(key(1, 1), largest);

        assertThatThrownBy(() -> files.append(key(2, 0), largest + "2")).hasMessageContaining("at most 67108864 bytes");
        assertThatThrownBy(() -> files.append(key(2, 0), "[\n]")).hasMessageContaining("one line");
        ReplyFiles reader = ReplyFiles.reader(run);
        assertThat(reader.entries(key(1, 0)).equals(List.of(chunks))).isTrue();
        assertThat(reader.entries(key(1, 1)).equals(List.of(largest))).isTrue();
    }

    @Test
    void shouldReplaceATornAppendOfAnyLength() throws IOException {
        train(writer(), 1);
        long acknowledged = Files.size(first());
        writer().append(key(2, 0), "\"a longer entry that is torn\"");
        byte[] whole = Files.readAllBytes(first());

        for (int length = (int) acknowledged; length < whole.length; length += 3) {
            Files.write(first(), Arrays.copyOf(whole, length));
            assertThat(read(2, 0)).isEmpty();
            writer().append(key(2, 0), "0");
            assertThat(read(2, 0)).containsExactly("0");
            assertThat(first()).content().hasLineCount(3).endsWith("}\n");
        }
        assertThat(ReplyFiles.list(run)).containsExactly(first());
    }

    @Test
    void shouldNameAnyChangedByteAndLeaveTheFile() throws IOException {
        ReplyFiles running = writer();
        train(running, 1);
        byte[] whole = Files.readAllBytes(first());

        for (int at = 0; at < whole.length - 1; at++) {
            byte[] damaged = whole.clone();
            damaged[at] ^= 1;
            Files.write(first(), damaged);
            String line = "line " + (at < whole.length / 2 ? 1 : 2) + " of " + first();

            assertThatThrownBy(() -> read(1, 0))
                    .isInstanceOf(ReplyStore.DamagedRecord.class)
                    .hasMessageContainingAll(line, "Restore");
            assertThatThrownBy(() -> writer().append(key(2, 0), "0")).hasMessageContaining(line);
            assertThat(first()).hasBinaryContent(damaged);
        }
        assertThatThrownBy(() -> running.entries(key(1, 1))).hasMessageContaining("line 2");
    }

    /** The lengths delete the file, or cut it in a line, between steps, or within the last step. */
    @ParameterizedTest
    @CsvSource({"0, 2, false", "0.4, 2, false", "0.5, 2, true", "0.5, 3, false", "0.75, 3, false", "0, 3, true"})
    void shouldPreferTheRestoredEntriesAfterALoss(double kept, long nextStep, boolean whileRunning) throws IOException {
        ReplyFiles running = writer();
        train(running, 2);
        byte[] backup = Files.readAllBytes(first());
        byte[] left = Arrays.copyOf(backup, (int) (backup.length * kept));
        Files.delete(first());
        if (kept > 0) {
            Files.write(first(), left);
        }

        ReplyFiles files = whileRunning ? running : writer();
        files.append(key(nextStep, 0), "\"again\"");
        files.append(key(nextStep, 1), "\"again\"");

        assertThat(ReplyFiles.list(run)).hasSize(kept > 0 ? 2 : 1);
        assertThat(Files.exists(first()) ? Files.readAllBytes(first()) : new byte[0])
                .isEqualTo(left);
        assertThat(writer().isContinued(nextStep)).isTrue();
        Files.write(first(), backup);
        assertThat(read(2, 1)).startsWith("[2,1]");
        assertThat(read(nextStep, 1)).endsWith("\"again\"");
    }

    @Test
    void shouldShareNoFileWithACopy(@TempDir Path fork) throws IOException {
        train(writer(), 2);
        ReplyFiles.copy(run, fork);

        ReplyFiles.writer(fork, () -> 1, 2).append(key(2, 0), "\"fork\"");
        writer().append(key(2, 0), "\"parent\"");

        assertThat(read(2, 0)).containsExactly("[2,0]", "\"parent\"");
        assertThat(ReplyFiles.reader(fork).entries(key(2, 0))).containsExactly("[2,0]", "\"fork\"");
    }
}
