package org.steelworks.data.shard.foreign;

import java.io.Closeable;
import java.io.IOException;

/** Streams the documents or rows that a token file marks. Not thread-safe. */
public interface DocumentEnds extends Closeable {
    boolean hasNext();

    /** Returns the number of tokens up to the end of the next document. */
    long nextEnd() throws IOException;

    /** Opens the index of a Megatron file, or the rows of a matrix. */
    static DocumentEnds of(TokenArray array) throws IOException {
        if (array.format() == TokenFormat.MEGATRON) {
            return MegatronIndex.open(array.path());
        }
        return new DocumentEnds() {
            private long end;

            @Override
            public boolean hasNext() {
                return end < array.count();
            }

            @Override
            public long nextEnd() {
                end += array.longestRow();
                return end;
            }

            @Override
            public void close() {}
        };
    }
}
