package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PromptSample;
import org.steelworks.data.shard.RowFolder;
import org.steelworks.data.shard.SourceFile;
import org.steelworks.text.tokens.Tokenizer;

/** Writes reinforcement learning prompts together with their reward inputs. */
final class PromptSink implements RowSink {
    private final SetPlace place;
    private final RowSpool spool;
    private int longest;

    PromptSink(SetPlace place) throws IOException {
        this.place = place;
        this.spool = new RowSpool(place.out().resolve(place.name() + ".prompts"));
    }

    @Override
    public void add(Outcome.Used example, SourceFile.Source source) throws IOException {
        spool.add(example, source);
        int bytes = example.fields().getBytes(StandardCharsets.UTF_8).length;
        longest = Math.max(longest, PromptSample.length(example.samples().get(0).get(0).length, bytes));
    }

    /** The length of the longest sample, in ints. */
    int longest() {
        return longest;
    }

    @Override
    public long examples() {
        return spool.examples();
    }

    @Override
    public RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException {
        try (RowFolder folder =
                new RowFolder(place.folder(), place.tokenizer(), sampleLength, MarkedToken.padding(place.pad()))) {
            spool.forEach((rows, fields, source) ->
                    folder.add(PromptSample.of(rows[0], fields, sampleLength), List.of(source)));
            folder.publish(tokenizer);
            return new RowsReport.RowSet(place.name(), place.weight(), folder.rows(), folder.rows(), 0);
        }
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
