package org.steelworks.ops.transfer.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.FileFacts;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;

/** A standby's copy of a run with recorded replies. */
class CopiedRepliesTest {
    private static final String RUN = "grpo-0001";
    private static final String FILE = "replies/steps-1-100.jsonl";

    private Path theirs;
    private Path ours;
    private FolderCopy copy;
    private long steps;
    private long readBytes;
    private boolean trainsMeanwhile;

    @BeforeEach
    void setUp(@TempDir Path folder) throws IOException {
        theirs = Files.createDirectories(folder.resolve("theirs").resolve(RUN)).toRealPath();
        ours = Files.createDirectories(folder.resolve("ours").resolve(RUN)).toRealPath();
        Source source = new JobsFolder(theirs.getParent(), new StandbyTracker(theirs.getParent(), () -> 0), () -> 0);
        copy = new FolderCopy(ours.getParent(), new Source() {
            @Override
            public List<Change> activeRuns() throws IOException {
                return source.activeRuns();
            }

            @Override
            public List<String> runs(String after) throws IOException {
                return source.runs(after);
            }

            @Override
            public List<FileFacts> files(String run, boolean subfolders, String after) throws IOException {
                return source.files(run, subfolders, after);
            }

            @Override
            public Piece read(String file, long from, String precedingDigest) throws IOException {
                if (trainsMeanwhile) {
                    assertLedgerHasItsReplies();
                    train("1");
                }
                Piece piece = source.read(file, from, precedingDigest);
                readBytes += piece.bytes().length;
                return piece;
            }
        });
    }

    private static ReplyKey key(long step) {
        return new ReplyKey(step, new Digest128(0, 0));
    }

    private void append(String entry) throws IOException {
        ReplyFiles.writer(theirs, () -> steps, 1).append(key(steps + 1), entry);
    }

    private void train(String entry) throws IOException {
        append(entry);
        Files.writeString(
                theirs.resolve("ledger.jsonl"), ++steps + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private void assertLedgerHasItsReplies() throws IOException {
        if (Files.exists(ours.resolve("ledger.jsonl"))) {
            ReplyFiles replies = ReplyFiles.reader(ours);
            for (String step : Files.readAllLines(ours.resolve("ledger.jsonl"))) {
                assertThat(replies.entries(key(Long.parseLong(step))))
                        .as("step %s", step)
                        .hasSize(1);
            }
        }
    }

    @Test
    void shouldCopyEachByteOnceAndNoStepBeforeItsReplies() throws IOException {
        train("1".repeat(2 * JobsFolder.MAX_READ_BYTES + 9));
        copy.copyTopLevelFiles(RUN);
        readBytes = 0;
        train("1");
        trainsMeanwhile = true;
        while (steps < 110) {
            copy.copyTopLevelFiles(RUN);
            assertLedgerHasItsReplies();
        }
        trainsMeanwhile = false;
        copy.copySubfolders(RUN);

        assertLedgerHasItsReplies();
        assertThat(ours.resolve("ledger.jsonl")).hasSameBinaryContentAs(theirs.resolve("ledger.jsonl"));
        assertThat(readBytes).isLessThan(JobsFolder.MAX_READ_BYTES);
    }

    @Test
    void shouldDropAnEntryThatTheSuccessorNeverGot() throws IOException {
        train("1");
        byte[] common = Files.readAllBytes(theirs.resolve(FILE));
        append("\"only on the former leader\"");
        copy.copyTopLevelFiles(RUN);
        Files.write(theirs.resolve(FILE), common);

        train("2");
        copy.copyTopLevelFiles(RUN);

        assertThat(ReplyFiles.reader(ours).entries(key(2))).containsExactly("2");
    }

    @Test
    void shouldKeepItsCopyIfTheSourceIsDamagedCutOrLost() throws IOException {
        train("[1]");
        train("[2]");
        copy.copyTopLevelFiles(RUN);
        String intact = Files.readString(theirs.resolve(FILE));

        for (String text : List.of(intact.replace("[1]", "[7]"), intact.substring(0, 150), "")) {
            Files.setLastModifiedTime(
                    Files.writeString(theirs.resolve(FILE), text), FileTime.fromMillis(text.length()));
            copy.copyTopLevelFiles(RUN);
            assertThat(ours.resolve(FILE)).hasContent(intact);
        }

        Files.writeString(theirs.resolve(FILE), intact.replace("[1]", "[7]") + intact);
        assertThatThrownBy(() -> copy.copyTopLevelFiles(RUN)).hasMessageContainingAll(FILE, "is damaged");

        Files.delete(theirs.resolve(FILE));
        train("[3]");
        copy.copyTopLevelFiles(RUN);
        assertLedgerHasItsReplies();
        assertThat(ours.resolve("ledger.jsonl")).content().hasLineCount(3);
    }
}
