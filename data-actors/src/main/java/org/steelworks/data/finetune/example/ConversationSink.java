package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.data.shard.RowFolder;
import org.steelworks.text.tokens.Tokenizer;

/** Writes conversations as training rows, either one per row or packed. */
final class ConversationSink implements RowSink {
    private final SetDestination destination;
    private final int rowLength;
    private final RowFolder folder;
    private final RowPacker packer;
    private final int sampledTokens;
    private long examples;
    private long lossTokens;

    /**
     * @param maxTokens the maximum number of tokens per example
     * @param spec tells whether several examples share a row, and how much room a bare prompt then needs
     */
    ConversationSink(SetDestination destination, int maxTokens, ExamplesSpec spec) throws IOException {
        this.destination = destination;
        this.rowLength = rowLength(maxTokens);
        this.folder = new RowFolder(
                destination.folder(),
                destination.tokenizer(),
                rowLength,
                MarkedToken.padding(destination.padTokenId()));
        this.packer = spec.packed() ? new RowPacker(maxTokens) : null;
        this.sampledTokens = spec.takesBarePrompts() ? spec.onPolicy().newTokens() : 0;
    }

    /** Returns the row length, which has one extra position because targets are shifted by one token. */
    static int rowLength(int maxTokens) {
        return maxTokens + 1;
    }

    @Override
    public void add(RowOutcome.Used example, ProvenanceFile.Source source) throws IOException {
        for (List<int[]> sample : example.samples()) {
            add(sample.get(0), example.isBarePrompt() ? sampledTokens : 0, source);
        }
    }

    private void add(int[] tokens, int answerTokens, ProvenanceFile.Source source) throws IOException {
        examples++;
        lossTokens += ExampleEncoder.countLossTokens(tokens);
        if (packer == null) {
            write(new RowPacker.Row(tokens, List.of(source)));
            return;
        }
        RowPacker.Row fullRow = packer.add(tokens, answerTokens, source);
        if (fullRow != null) {
            write(fullRow);
        }
    }

    private void write(RowPacker.Row row) throws IOException {
        folder.add(padded(row.tokens(), rowLength, destination.padTokenId()), row.sources());
    }

    static int[] padded(int[] tokens, int rowLength, int padTokenId) {
        int[] row = Arrays.copyOf(tokens, rowLength);
        Arrays.fill(row, tokens.length, rowLength, MarkedToken.padding(padTokenId));
        return row;
    }

    @Override
    public long examples() {
        return examples;
    }

    @Override
    public RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException {
        if (packer != null) {
            for (RowPacker.Row row : packer.flush()) {
                write(row);
            }
        }
        folder.publish(tokenizer);
        return new RowsReport.RowSet(destination.name(), destination.weight(), folder.rows(), examples, lossTokens);
    }

    @Override
    public void close() throws IOException {
        folder.close();
    }
}
