package org.steelworks.data.pack;

import java.util.List;
import org.steelworks.data.document.Reject;
import org.steelworks.data.shard.ShardIndex;

/**
 * The result of a packing job.
 *
 * @param index the published index
 * @param documents the number of documents written
 * @param tokens the number of tokens written, excluding padding
 * @param blankLines the number of blank lines skipped
 * @param rejected the number of rejected rows, which are listed in the output's {@code quarantine.jsonl}
 * @param firstRejects the first rejected rows, at most {@value #MAX_REPORTED_REJECTS}
 * @param engine a sentence on which tokenizer implementation was used, and why
 * @param notes notes on skipped files, remainders and stopped processes, one sentence each
 */
public record PackReport(
        ShardIndex index,
        long documents,
        long tokens,
        long blankLines,
        long rejected,
        List<Reject> firstRejects,
        String engine,
        List<String> notes) {
    static final int MAX_REPORTED_REJECTS = 100;

    public PackReport {
        firstRejects = List.copyOf(firstRejects);
        notes = List.copyOf(notes);
    }
}
