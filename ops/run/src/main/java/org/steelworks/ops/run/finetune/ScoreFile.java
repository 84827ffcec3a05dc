package org.steelworks.ops.run.finetune;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.io.Disk;

/**
 * Stores the scores of a reference pass. Each pair has an entry at a fixed offset: two scores and a digest. An entry is
 * valid only if it is intact and was written with the same key, which covers every input of the scores.
 */
public final class ScoreFile implements Closeable {
    private static final int ENTRY_BYTES = 2 * Double.BYTES + Digest128.BYTES;

    private final FileChannel file;

    public ScoreFile(Path path) throws IOException {
        this.file = FileChannel.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS);
    }

    public Optional<double[]> get(long pairIndex, Digest128 key) throws IOException {
        ByteBuffer saved = ByteBuffer.allocate(ENTRY_BYTES);
        boolean fullyRead = Disk.read(file, saved, pairIndex * ENTRY_BYTES);
        double[] scores = {saved.getDouble(0), saved.getDouble(Double.BYTES)};
        return fullyRead && saved.clear().equals(entry(pairIndex, key, scores))
                ? Optional.of(scores)
                : Optional.empty();
    }

    public void put(long pairIndex, Digest128 key, double[] scores) throws IOException {
        Disk.write(file.position(pairIndex * ENTRY_BYTES), entry(pairIndex, key, scores));
    }

    private static ByteBuffer entry(long pairIndex, Digest128 key, double[] scores) {
        ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES).putDouble(scores[0]).putDouble(scores[1]);
        Digest128 digest = Digest128.combine(List.of(
                key, new Digest128(0, pairIndex), Digest128.of(entry.duplicate().flip())));
        return entry.putLong(digest.high()).putLong(digest.low()).flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
