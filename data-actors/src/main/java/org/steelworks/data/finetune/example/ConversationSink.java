package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.data.shard.RowFolder;
import org.steelworks.data.shard.SourceFile;
import org.steelworks.text.tokens.Tokenizer;

/** Writes conversations as training rows, either one per row or packed. */
final class ConversationSink implements RowSink {
    private final SetPlace place;
    private final int length;
    private final RowFolder folder;
    private final RowPacker packer;
    private long examples;
    private long learnt;

    /**
     * @param longest the maximum number of tokens per example
     * @param packed whether several examples share a row
     */
    ConversationSink(SetPlace place, int longest, boolean packed) throws IOException {
        this.place = place;
        this.length = length(longest);
        this.folder = new RowFolder(place.folder(), place.tokenizer(), length, MarkedToken.padding(place.pad()));
        this.packer = packed ? new RowPacker(longest) : null;
    }

    /** Returns the row length, which has one extra position because targets are shifted by one token. */
    static int length(int longest) {
        return longest + 1;
    }

    @Override
    public void add(Outcome.Used example, SourceFile.Source source) throws IOException {
        for (List<int[]> sample : example.samples()) {
            add(sample.get(0), source);
        }
    }

    private void add(int[] tokens, SourceFile.Source source) throws IOException {
        examples++;
        learnt += ExampleCoder.learnt(tokens);
        if (packer == null) {
            write(new RowPacker.Row(tokens, List.of(source)));
            return;
        }
        RowPacker.Row full = packer.add(tokens, source);
        if (full != null) {
            write(full);
        }
    }

    private void write(RowPacker.Row row) throws IOException {
        folder.add(padded(row.tokens(), length, place.pad()), row.sources());
    }

    static int[] padded(int[] tokens, int length, int pad) {
        int[] row = Arrays.copyOf(tokens, length);
        Arrays.fill(row, tokens.length, length, MarkedToken.padding(pad));
        return row;
    }

    @Override
    public long examples() {
        return examples;
    }

    @Override
    public RowsReport.RowSet publish(Tokenizer tokenizer, int sampleLength) throws IOException {
        if (packer != null) {
            for (RowPacker.Row row : packer.rest()) {
                write(row);
            }
        }
        folder.publish(tokenizer);
        return new RowsReport.RowSet(place.name(), place.weight(), folder.rows(), examples, learnt);
    }

    @Override
    public void close() throws IOException {
        folder.close();
    }
}
