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

    public Optional<double[]> get(long pair, Digest128 key) throws IOException {
        ByteBuffer saved = ByteBuffer.allocate(ENTRY_BYTES);
        boolean whole = Disk.read(file, saved, pair * ENTRY_BYTES);
        double[] scores = {saved.getDouble(0), saved.getDouble(Double.BYTES)};
        return whole && saved.clear().equals(entry(pair, key, scores)) ? Optional.of(scores) : Optional.empty();
    }

    public void put(long pair, Digest128 key, double[] scores) throws IOException {
        Disk.write(file.position(pair * ENTRY_BYTES), entry(pair, key, scores));
    }

    private static ByteBuffer entry(long pair, Digest128 key, double[] scores) {
        ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES).putDouble(scores[0]).putDouble(scores[1]);
        Digest128 digest = Digest128.combine(List.of(
                key, new Digest128(0, pair), Digest128.of(entry.duplicate().flip())));
        return entry.putLong(digest.high()).putLong(digest.low()).flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
