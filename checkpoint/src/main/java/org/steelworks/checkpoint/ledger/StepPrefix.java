package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.Store;

/**
 * The prefix of a ledger or metrics file, up to and including the last line written for a given step. The run may keep
 * appending to the file.
 */
public final class StepPrefix {

    private final Path file;
    private final long step;
    private long chapter = 1;
    private long chapterOfStep = 1;
    private boolean lastLineMatchesStep;
    private long prefixBytes;

    private StepPrefix(Path file, long step) {
        this.file = file;
        this.step = step;
    }

    /**
     * Finds the prefix, or returns empty if the file has no line for {@code step}. The prefix for step 0 has no lines.
     */
    public static Optional<StepPrefix> of(Path file, long step) throws IOException {
        StepPrefix prefix = new StepPrefix(file, step);
        if (step > 0 && Files.exists(file)) {
            LineScan scan = new LineScan(file.toString(), prefix::line);
            try (Store.Input in =
                    new DirectoryStore(file.getParent()).open(file.getFileName().toString())) {
                scan.read(in);
            }
            prefix.prefixBytes = prefix.lastLineMatchesStep ? scan.validBytes() : prefix.prefixBytes;
        }
        return step == 0 || prefix.prefixBytes > 0 ? Optional.of(prefix) : Optional.empty();
    }

    private void line(long number, long offset, ObjectNode line) {
        prefixBytes = lastLineMatchesStep ? offset : prefixBytes;
        chapter = line.path(JsonLinesFile.CHAPTER).asLong(chapter);
        lastLineMatchesStep = line.path("step").asLong() == step;
        chapterOfStep = lastLineMatchesStep ? chapter : chapterOfStep;
    }

    /** The number of the chapter that computed the step. */
    public long chapter() {
        return chapterOfStep;
    }

    /** Copies the prefix to a new file of the same name in {@code folder}, and fsyncs it. */
    public void copyTo(Path folder) throws IOException {
        try (FileChannel out = FileChannel.open(
                folder.resolve(file.getFileName()), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            if (prefixBytes > 0) {
                try (FileChannel in = FileChannel.open(file)) {
                    for (long copiedBytes = 0; copiedBytes < prefixBytes; ) {
                        long transferredBytes = in.transferTo(copiedBytes, prefixBytes - copiedBytes, out);
                        if (transferredBytes == 0) {
                            throw new IOException(file + " became shorter while it was copied: try again");
                        }
                        copiedBytes += transferredBytes;
                    }
                }
            }
            out.force(true);
        }
    }
}
