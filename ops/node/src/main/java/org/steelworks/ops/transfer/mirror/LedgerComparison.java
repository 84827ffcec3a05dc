package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.transfer.mirror.LogFiles.ChapterStart;
import org.steelworks.ops.transfer.mirror.MirrorIndex.Block;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;

/**
 * Compares a run's ledger with its mirror's, to find the mirrored checkpoints that still belong to the run. Ledger
 * lines are deterministic, so equal bytes mean an equal history. The local ledger may only grow between calls.
 * Blocking, and not thread-safe.
 */
final class LedgerComparison {
    /**
     * @param commonBytes the length of the lines with which both ledgers begin
     * @param lastSharedStep later checkpoints of the mirror are superseded, or unknown to the local ledger
     * @param chapters those of the local ledger
     */
    record Result(long commonBytes, long lastSharedStep, List<ChapterStart> chapters) {
        List<Long> chapterSteps() {
            return chapters.stream().map(ChapterStart::afterStep).toList();
        }

        /**
         * A rollback quarantines checkpoints before it writes its chapter. After that, the quarantined folder says
         * nothing about the mirror, which may have the recomputed step.
         */
        boolean supersedes(StoredCheckpoint checkpoint, Path localCheckpoints) {
            long step = checkpoint.step();
            return step > lastSharedStep
                    || (chapters.stream()
                                    .noneMatch(chapter -> chapter.afterStep() < step && step <= chapter.supersededTo())
                            && LocalCheckpoints.isQuarantined(localCheckpoints, checkpoint));
        }
    }

    private final MirrorStore store;
    private final Path dir;
    private final Path ledger;
    private final List<ChapterStart> chapters = new ArrayList<>();
    private long scannedBytes;
    private Optional<StoredFile> uploaded = Optional.empty();

    LedgerComparison(MirrorStore store, Path dir) {
        this.store = store;
        this.dir = dir;
        this.ledger = dir.resolve(MirrorNames.LEDGER);
    }

    /** Notes that this index has a prefix of the local ledger, so that the next comparison reads only new lines. */
    void onUploaded(MirrorIndex index) {
        uploaded = index.file(MirrorNames.LEDGER);
    }

    /** @param localBytes the length of the local ledger's complete lines */
    Result compare(MirrorIndex index, long localBytes) throws IOException {
        chapters.addAll(LogFiles.chapterStarts(dir, scannedBytes, localBytes));
        scannedBytes = localBytes;
        Optional<StoredFile> mirrored = index.file(MirrorNames.LEDGER);
        long common = mirrored.isEmpty() || mirrored.equals(uploaded)
                ? index.ledgerBytes()
                : LogFiles.completeLinesLength(ledger, equalBytes(mirrored.get(), localBytes));
        long sharedChapters =
                chapters.stream().filter(chapter -> chapter.offset() < common).count();
        long lastSharedStep = Stream.concat(
                        index.chapters().stream().skip(sharedChapters),
                        chapters.stream().skip(sharedChapters).map(ChapterStart::afterStep))
                .reduce(common == index.ledgerBytes() ? Long.MAX_VALUE : LogFiles.stepAt(ledger, common), Math::min);
        return new Result(common, lastSharedStep, List.copyOf(chapters));
    }

    /** Compares checksums, and downloads only the first block that differs. */
    private long equalBytes(StoredFile mirrored, long localBytes) throws IOException {
        long offset = 0;
        try (FileChannel file = FileChannel.open(ledger)) {
            for (int i = 0; i < mirrored.blocks().size(); i++) {
                Block block = mirrored.blocks().get(i);
                byte[] local =
                        new byte[(int) Math.min(FileUploads.BLOCK_BYTES, Math.min(block.bytes(), localBytes - offset))];
                Disk.read(file, ByteBuffer.wrap(local), offset);
                if (!FileUploads.sha256(local).equals(block.sha256())) {
                    return offset
                            + store.block(mirrored, i)
                                    .map(bytes -> Arrays.mismatch(bytes, local))
                                    .orElse(0);
                }
                offset += local.length;
            }
        }
        return offset;
    }
}
