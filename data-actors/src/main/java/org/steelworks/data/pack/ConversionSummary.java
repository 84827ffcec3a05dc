package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.foreign.IdSample;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.text.tokens.Tokenizer;

/** Describes converted tokens from the shards that were written, so that a wrong result shows before a run learns it. */
final class ConversionSummary {
    private static final int SAMPLE_IDS = 200;
    private static final int SAMPLE_CHARACTERS = 200;
    private static final int MIN_PADDING_RUN = 8;
    private static final double MAX_PADDING_SHARE = 0.02;

    private ConversionSummary() {}

    /** @param folder the folder that holds the index's shards */
    static List<String> notes(Path folder, ShardIndex index, long tokens, Tokenizer tokenizer, TokenMarks marks)
            throws IOException {
        List<String> notes = new ArrayList<>();
        if (index.documents() > 0) {
            notes.add(String.format(
                    Locale.ROOT, "the mean length of a document is %,.1f tokens", (double) tokens / index.documents()));
        }
        TokenArray first = index.shards().get(0).ids(folder);
        String text = tokenizer.decode(first.readUnchecked(0, (int) Math.min(first.count(), SAMPLE_IDS)), false);
        int characters = Math.min(text.codePointCount(0, text.length()), SAMPLE_CHARACTERS);
        String start = text.substring(0, text.offsetByCodePoints(0, characters));
        notes.add("a decoded sample, from the start of the shards: " + DisplayName.of(start.replace("\n", "\\n")));
        double padding = Math.max(
                paddingShare(first, marks),
                paddingShare(index.shards().get(index.shards().size() - 1).ids(folder), marks));
        if (padding > MAX_PADDING_SHARE) {
            notes.add(String.format(
                    Locale.ROOT,
                    "warning: in a sample of the shards, %.0f %% of the ids are repeated zeros or special tokens, which"
                            + " a run would learn; if they are padding, remove it from the input, or save the rows as"
                            + " a matrix",
                    100 * padding));
        }
        return notes;
    }

    private static double paddingShare(TokenArray shard, TokenMarks marks) throws IOException {
        IdSample sample = IdSample.of(shard);
        return (double) sample.countInRuns(MIN_PADDING_RUN, marks::mayPad) / Math.max(1, sample.size());
    }
}
