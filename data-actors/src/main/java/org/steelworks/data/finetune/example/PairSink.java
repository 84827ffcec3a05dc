package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.RowScorer;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.data.shard.RowFolder;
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
    private final RowScorer referenceModel;
    private final RowSpool spool;
    private long lossTokens;

    /** @param maxTokens the maximum number of tokens in a prompt plus one answer */
    PairSink(SetDestination destination, int maxTokens, RowScorer referenceModel) throws IOException {
        this.destination = destination;
        this.rowLength = ConversationSink.rowLength(maxTokens);
        this.referenceModel = referenceModel;
        this.spool = new RowSpool(destination.out().resolve(destination.name() + ".pairs"));
    }

    @Override
    public void add(RowOutcome.Used example, ProvenanceFile.Source source) throws IOException {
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
                destination.folder(),
                destination.tokenizer(),
                sampleLength,
                MarkedToken.padding(destination.padTokenId()))) {
            List<int[]> batch = new ArrayList<>();
            List<ProvenanceFile.Source> sources = new ArrayList<>();
            spool.forEach((rows, fields, source) -> {
                sources.add(source);
                batch.add(PairSample.of(
                        ConversationSink.padded(rows[0], rowLength, destination.padTokenId()),
                        ConversationSink.padded(rows[1], rowLength, destination.padTokenId())));
                if (batch.size() == SCORING_BATCH_SIZE) {
                    scoreAndWrite(batch, sources, folder);
                }
            });
            scoreAndWrite(batch, sources, folder);
            folder.publish(tokenizer);
            return new RowsReport.RowSet(
                    destination.name(), destination.weight(), folder.rows(), folder.rows(), lossTokens);
        }
    }

    private void scoreAndWrite(List<int[]> batch, List<ProvenanceFile.Source> sources, RowFolder folder)
            throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        int[] rows = new int[2 * rowLength * batch.size()];
        for (int i = 0; i < batch.size(); i++) {
            System.arraycopy(batch.get(i), 0, rows, 2 * rowLength * i, 2 * rowLength);
        }
        double[] referenceLogProbs = referenceModel.score(rows, 2 * batch.size());
        for (int i = 0; i < batch.size(); i++) {
            PairSample.setReferenceLogprobs(
                    batch.get(i), (float) referenceLogProbs[2 * i], (float) referenceLogProbs[2 * i + 1]);
            folder.add(batch.get(i), List.of(sources.get(i)));
        }
        sources.clear();
        batch.clear();
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
