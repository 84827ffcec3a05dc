package org.steelworks.ops.jobs.finetune;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.example.RowScorer;
import org.steelworks.core.io.Disk;

/**
 * Saves the scores of a reference pass as they come, so that a pass that was killed does not compute them again. Each call has
 * one entry: the scores, and a digest of them, the rows and the scorer. An entry that does not fit is computed anew.
 */
final class SavedScores implements RowScorer, Closeable {
    private final Path path;
    private final FileChannel file;
    private final RowScorer scorer;
    private final Digest128 identity;
    private long position;

    /** @param identity of all that the scores depend on besides the rows */
    SavedScores(Path path, RowScorer scorer, Digest128 identity) throws IOException {
        this.path = path;
        this.file = FileChannel.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS);
        this.scorer = scorer;
        this.identity = identity;
    }

    @Override
    public double[] score(int[] rows, int count) {
        try {
            double[] scores = new double[count];
            ByteBuffer saved = ByteBuffer.allocate(count * Double.BYTES + Digest128.BYTES);
            boolean whole = Disk.read(file, saved, position);
            saved.clear().asDoubleBuffer().get(scores);
            if (!whole || !saved.equals(entry(rows, scores))) {
                scores = scorer.score(rows, count);
                Disk.write(file.position(position), entry(rows, scores));
            }
            position += saved.capacity();
            return scores;
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the reference's scores cannot be saved in " + path + ": " + e.getMessage(), e);
        }
    }

    private ByteBuffer entry(int[] rows, double[] scores) {
        ByteBuffer tokens = ByteBuffer.allocate(rows.length * Integer.BYTES);
        tokens.asIntBuffer().put(rows);
        ByteBuffer entry = ByteBuffer.allocate(scores.length * Double.BYTES + Digest128.BYTES);
        Arrays.stream(scores).forEach(entry::putDouble);
        Digest128 digest = Digest128.combine(List.of(
                identity, Digest128.of(tokens), Digest128.of(entry.duplicate().flip())));
        return entry.putLong(digest.high()).putLong(digest.low()).flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
