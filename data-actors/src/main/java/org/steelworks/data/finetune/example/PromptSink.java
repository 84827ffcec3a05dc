package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PromptSample;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.data.shard.RowFolder;
import org.steelworks.text.tokens.Tokenizer;

/** Writes reinforcement learning prompts together with their reward inputs. */
final class PromptSink implements RowSink {
    private final SetDestination destination;
    private final RowSpool spool;
    private int maxSampleLength;

    PromptSink(SetDestination destination) throws IOException {
        this.destination = destination;
        this.spool = new RowSpool(destination.out().resolve(destination.name() + ".prompts"));
    }

    @Override
    public void add(RowOutcome.Used example, ProvenanceFile.Source source) throws IOException {
        spool.add(example, source);
        int bytes = example.rewardInputs().getBytes(StandardCharsets.UTF_8).length;
        maxSampleLength = Math.max(
                maxSampleLength, PromptSample.length(example.samples().get(0).get(0).length, bytes));
    }

    /** The length of the longest sample, in ints. */
    int maxSampleLength() {
        return maxSampleLength;
    }

    @Override
    public long examples() {
        return spool.examples();
    }

    @Override
    public RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException {
        try (RowFolder folder = new RowFolder(
                destination.folder(),
                destination.tokenizer(),
                sampleLength,
                MarkedToken.padding(destination.padTokenId()))) {
            spool.forEach((rows, fields, source) ->
                    folder.add(PromptSample.of(rows[0], fields, sampleLength), List.of(source)));
            folder.publish(tokenizer);
            return new RowsReport.RowSet(destination.name(), destination.weight(), folder.rows(), folder.rows(), 0);
        }
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
