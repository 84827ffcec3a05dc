package org.steelworks.data.finetune.example;

import java.io.IOException;
import org.steelworks.data.shard.SourceFile;
import org.steelworks.text.tokens.Tokenizer;

/** Takes the examples of a set and makes its rows. Not thread-safe. */
interface RowSink extends AutoCloseable {
    void add(Outcome.Used example, SourceFile.Source source) throws IOException;

    /** Examples so far. */
    long examples();

    /**
     * Makes the folder a set of shards, once all examples are there.
     *
     * @param sampleLength numbers of each sample
     */
    RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException;

    /** Forgets what was not published. */
    @Override
    void close() throws IOException;
}
