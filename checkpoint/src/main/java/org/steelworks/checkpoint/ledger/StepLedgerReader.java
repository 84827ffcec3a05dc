package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.ledger.StepRecord;

/**
 * A read-only snapshot of a run's {@code ledger.jsonl}. A torn last line is ignored, and the run may keep appending.
 * Not thread-safe.
 */
public final class StepLedgerReader implements Closeable {
    private static final int TAIL_BYTES = 1 << 16;

    private final LedgerIndex index;

    private StepLedgerReader(LedgerIndex index) {
        this.index = index;
    }

    /**
     * Opens a run's ledger.
     *
     * @param folder the run's folder in the store
     * @throws NoSuchFileException if there is no ledger
     * @throws org.steelworks.checkpoint.format.FormatException if a line before the last is damaged or a step is
     *     missing
     */
    public static StepLedgerReader open(Store store, String folder) throws IOException {
        String path = AtomicPublish.join(folder, StepLedgerFile.FILE);
        if (!store.exists(path)) {
            throw new NoSuchFileException(store.describe(path)
                    + ": there is no such file; specify a run's folder (the --dir of steel train)");
        }
        LedgerIndex index = new LedgerIndex(store, path);
        LineScan scan = new LineScan(store.describe(path), index::addLine);
        try (Store.Input in = store.open(path)) {
            scan.read(in);
        }
        return new StepLedgerReader(index);
    }

    /**
     * Returns the newest step of a run's ledger, or 0 if there is none. Reads only the tail of the file, unless the
     * tail is damaged.
     *
     * @param folder the run's folder in the store
     */
    public static long lastStep(Store store, String folder) throws IOException {
        String path = AtomicPublish.join(folder, StepLedgerFile.FILE);
        if (!store.exists(path)) {
            return 0;
        }
        try (Store.Input in = store.open(path)) {
            long start = Math.max(0, in.size() - TAIL_BYTES);
            ByteBuffer tail = ByteBuffer.allocate((int) (in.size() - start));
            in.read(start, tail);
            String text = new String(tail.array(), StandardCharsets.UTF_8);
            // Ignore an unterminated line left by a crash.
            text = text.substring(0, text.lastIndexOf('\n') + 1);
            int previousNewline = text.lastIndexOf('\n', text.length() - 2);
            if (text.endsWith("\n") && (previousNewline >= 0 || start == 0)) {
                ObjectNode last = JsonLinesFile.parse(text.substring(previousNewline + 1), path, 0);
                return last.path("step").asLong(last.path("after_step").asLong());
            }
        } catch (IllegalArgumentException torn) {
            // The last line is damaged. Fall back to a full scan.
        }
        try (StepLedgerReader reader = open(store, folder)) {
            return reader.lastStep();
        }
    }

    /**
     * Returns the run's current chapter according to its ledger. Without a ledger or a chapter line, returns the first
     * chapter with no fingerprint.
     *
     * @param folder the run's folder in the store
     */
    public static Chapter chapter(Store store, String folder) throws IOException {
        String path = AtomicPublish.join(folder, StepLedgerFile.FILE);
        if (store.exists(path)) {
            LedgerIndex.State bookmarkState = StepLedgerFile.bookmark(store, folder)
                    .read(LedgerIndex.State.class)
                    .orElse(null);
            try (Store.Input in = store.open(path)) {
                Chapter last = ChapterLine.last(in, store.describe(path), bookmarkState);
                if (last != null) {
                    return last;
                }
            }
        }
        return Chapter.first(null);
    }

    /** Returns the newest step, or 0 if there is none. */
    public long lastStep() {
        return index.lastStep();
    }

    /** The record of a step from 1 to {@link #lastStep}; reading steps in order is fast. */
    public StepRecord read(long step) throws IOException {
        return index.read(step);
    }

    /** Returns the first chapter (without a fingerprint), all that still have valid steps, and the newest, in order. */
    public List<Chapter> chapters() {
        return index.chapters();
    }

    /**
     * Returns the {@link #chapters} that must be replayed separately from their predecessor. This excludes chapters
     * that begin a fork.
     */
    public List<Chapter> replayChapters() {
        return chapters().stream().filter(chapter -> !index.isFork(chapter)).toList();
    }

    /** Returns the fork points of the run and its ancestors, oldest first. */
    public List<Fork> forks() {
        return index.forks();
    }

    @Override
    public void close() throws IOException {
        index.close();
    }
}
