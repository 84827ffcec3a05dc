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
    private static final int SCORING_BATCH_SIZE = 8;

    private final SetDestination destination;
    private final int rowLength;
    private final RowScorer reference;
    private final RowSpool spool;
    private long lossTokens;

    /** @param maxTokens the maximum number of tokens in a prompt plus one answer */
    PairSink(SetDestination destination, int maxTokens, RowScorer reference) throws IOException {
        this.destination = destination;
        this.rowLength = ConversationSink.length(maxTokens);
        this.reference = reference;
        this.spool = new RowSpool(destination.out().resolve(destination.name() + ".pairs"));
    }

    @Override
    public void add(Outcome.Used example, SourceFile.Source source) throws IOException {
        spool.add(example, source);
        example.samples().get(0).forEach(tokens -> lossTokens += ExampleEncoder.countLossTokens(tokens));
    }

    @Override
    public long examples() {
        return spool.examples();
    }

    @Override
    public RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException {
        try (RowFolder folder = new RowFolder(
                destination.folder(), destination.tokenizer(), sampleLength, MarkedToken.padding(destination.pad()))) {
            List<int[]> group = new ArrayList<>();
            List<SourceFile.Source> sources = new ArrayList<>();
            spool.forEach((rows, fields, source) -> {
                sources.add(source);
                group.add(PairSample.of(
                        ConversationSink.padded(rows[0], rowLength, destination.pad()),
                        ConversationSink.padded(rows[1], rowLength, destination.pad())));
                if (group.size() == SCORING_BATCH_SIZE) {
                    write(group, sources, folder);
                }
            });
            write(group, sources, folder);
            folder.publish(tokenizer);
            return new RowsReport.RowSet(
                    destination.name(), destination.weight(), folder.rows(), folder.rows(), lossTokens);
        }
    }

    private void write(List<int[]> group, List<SourceFile.Source> sources, RowFolder folder) throws IOException {
        if (group.isEmpty()) {
            return;
        }
        int[] rows = new int[2 * rowLength * group.size()];
        for (int i = 0; i < group.size(); i++) {
            System.arraycopy(group.get(i), 0, rows, 2 * rowLength * i, 2 * rowLength);
        }
        double[] sums = reference.score(rows, 2 * group.size());
        for (int i = 0; i < group.size(); i++) {
            PairSample.setReference(group.get(i), (float) sums[2 * i], (float) sums[2 * i + 1]);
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
