package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.clean.Deduplicator;

/**
 * The signature file format. Each record holds a document's index in its source, followed by one signature per
 * deduplicator. All values are big-endian longs.
 */
public final class Signatures {
    private static final int BUFFER_BYTES = 1 << 16;

    private Signatures() {}

    /** Encodes one document's record. */
    public static byte[] record(long index, List<long[]> signatures) {
        int longs = signatures.stream().mapToInt(signature -> signature.length).sum();
        ByteBuffer bytes = ByteBuffer.allocate((1 + longs) * Long.BYTES).putLong(index);
        for (long[] signature : signatures) {
            bytes.asLongBuffer().put(signature);
            bytes.position(bytes.position() + signature.length * Long.BYTES);
        }
        return bytes.array();
    }

    /** Reads a file from its beginning. Not thread-safe. */
    public static final class Reader implements Closeable {
        private final Path file;
        private final FileChannel channel;
        private final List<Deduplicator> deduplicators;
        private final long[][] signatures;
        private final ByteBuffer bytes = ByteBuffer.allocate(BUFFER_BYTES);
        private final long[] buffer = new long[BUFFER_BYTES / Long.BYTES];
        private final long[] signatureOffsets;
        private long consumedLongs;
        private int position;
        private int limit;

        /** @param deduplicators the deduplicators that computed the file's signatures */
        public Reader(Path file, List<Deduplicator> deduplicators) throws IOException {
            this.file = file;
            this.deduplicators = deduplicators;
            signatures = new long[deduplicators.size()][0];
            signatureOffsets = new long[deduplicators.size()];
            channel = FileChannel.open(file);
        }

        /** Whether there is one more document. */
        public boolean hasNext() throws IOException {
            if (position == limit) {
                bytes.clear();
                int read = 0;
                while (read >= 0 && bytes.hasRemaining()) {
                    read = channel.read(bytes);
                }
                position = 0;
                limit = bytes.position() / Long.BYTES;
                bytes.flip().asLongBuffer().get(buffer, 0, limit);
            }
            return position < limit;
        }

        /** Reads the next record and returns the document's index in its source. */
        public long nextIndex() throws IOException {
            long index = peek();
            position++;
            consumedLongs++;
            for (int i = 0; i < signatures.length; i++) {
                int longs = deduplicators.get(i).signatureLongs(peek());
                signatureOffsets[i] = consumedLongs;
                consumedLongs += longs;
                if (longs > signatures[i].length) {
                    signatures[i] = new long[longs];
                }
                for (int copied = 0; copied < longs; ) {
                    peek();
                    int chunkLongs = Math.min(longs - copied, limit - position);
                    System.arraycopy(buffer, position, signatures[i], copied, chunkLongs);
                    position += chunkLongs;
                    copied += chunkLongs;
                }
            }
            return index;
        }

        private long peek() throws IOException {
            if (!hasNext()) {
                throw new EOFException(file + " ends within a signature; remove the folder to clean again");
            }
            return buffer[position];
        }

        /** Returns a reused buffer that starts with the current document's signature for this deduplicator. */
        long[] signature(int deduplicator) {
            return signatures[deduplicator];
        }

        /** Returns the file offset, in longs, of the current document's signature for this deduplicator. */
        long signatureOffset(int deduplicator) {
            return signatureOffsets[deduplicator];
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
