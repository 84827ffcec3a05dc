package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.RowScorer;
import org.steelworks.data.shard.RowFolder;
import org.steelworks.data.shard.SourceFile;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Writes preference pairs with the reference model's log probabilities, which are computed after all pairs have been
 * collected.
 */
final class PairSink implements RowSink {
    /** The number of pairs per call to the reference model. */
    private static final int TOGETHER = 8;

    private final SetPlace place;
    private final int row;
    private final RowScorer reference;
    private final RowSpool spool;
    private long learnt;

    /** @param longest the maximum number of tokens in a prompt plus one answer */
    PairSink(SetPlace place, int longest, RowScorer reference) throws IOException {
        this.place = place;
        this.row = ConversationSink.length(longest);
        this.reference = reference;
        this.spool = new RowSpool(place.out().resolve(place.name() + ".pairs"));
    }

    @Override
    public void add(Outcome.Used example, SourceFile.Source source) throws IOException {
        spool.add(example, source);
        example.samples().get(0).forEach(tokens -> learnt += ExampleCoder.learnt(tokens));
    }

    @Override
    public long examples() {
        return spool.examples();
    }

    @Override
    public RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException {
        try (RowFolder folder =
                new RowFolder(place.folder(), place.tokenizer(), sampleLength, MarkedToken.padding(place.pad()))) {
            List<int[]> group = new ArrayList<>();
            List<SourceFile.Source> sources = new ArrayList<>();
            spool.forEach((rows, fields, source) -> {
                sources.add(source);
                group.add(PairSample.of(
                        ConversationSink.padded(rows[0], row, place.pad()),
                        ConversationSink.padded(rows[1], row, place.pad())));
                if (group.size() == TOGETHER) {
                    write(group, sources, folder);
                }
            });
            write(group, sources, folder);
            folder.publish(tokenizer);
            return new RowsReport.RowSet(place.name(), place.weight(), folder.rows(), folder.rows(), learnt);
        }
    }

    private void write(List<int[]> group, List<SourceFile.Source> sources, RowFolder folder) throws IOException {
        if (group.isEmpty()) {
            return;
        }
        int[] rows = new int[2 * row * group.size()];
        for (int i = 0; i < group.size(); i++) {
            System.arraycopy(group.get(i), 0, rows, 2 * row * i, 2 * row);
        }
        double[] sums = reference.score(rows, 2 * group.size());
        for (int i = 0; i < group.size(); i++) {
            PairSample.keep(group.get(i), (float) sums[2 * i], (float) sums[2 * i + 1]);
            folder.add(group.get(i), List.of(sources.get(i)));
        }
        sources.clear();
        group.clear();
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
