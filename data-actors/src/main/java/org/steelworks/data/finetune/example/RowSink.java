package org.steelworks.data.finetune.example;

import java.io.IOException;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.text.tokens.Tokenizer;

/** Collects the examples of one set and writes them as training rows. Not thread-safe. */
interface RowSink extends AutoCloseable {
    void add(RowOutcome.Used example, ProvenanceFile.Source source) throws IOException;

    /** Returns the number of examples added so far. */
    long examples();

    /**
     * Completes the shard set, after all examples have been added.
     *
     * @param sampleLength the length of each sample, in ints
     */
    RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException;

    /** Discards unpublished data. */
    @Override
    void close() throws IOException;
}
