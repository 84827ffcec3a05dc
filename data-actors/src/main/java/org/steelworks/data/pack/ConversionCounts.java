package org.steelworks.data.pack;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Counts what a packing job did to inputs that were token ids already.
 *
 * @param tokens the ids that were taken over
 * @param ends the end tokens among them, of which several in a row may count as one
 * @param endsAdded the documents that got an end token
 * @param padding the padding ids that were removed
 * @param emptyDocuments the documents without ids
 * @param blockRows the rows that are blocks of a token stream instead of documents
 * @param maskedRows the rows whose labels or loss masks exclude some of their tokens from the loss
 * @param likelyBlocks the rows of one length without marks that were joined
 * @param likelyDocuments the rows of one length without marks that got an end token
 */
record ConversionCounts(
        long tokens,
        long ends,
        long endsAdded,
        long padding,
        long emptyDocuments,
        long blockRows,
        long maskedRows,
        long likelyBlocks,
        long likelyDocuments) {
    static final ConversionCounts NONE = new ConversionCounts(0, 0, 0, 0, 0, 0, 0, 0, 0);
    static final ConversionCounts EMPTY_DOCUMENT = new ConversionCounts(0, 0, 0, 0, 1, 0, 0, 0, 0);

    /** Follows a subject and its verb, such as "the mask excludes". */
    static final String LOSS_MASK_ADVICE = " tokens from the loss, but pretraining learns all tokens; to learn only"
            + " answers, give their text to steel finetune";

    static ConversionCounts of(long tokens, boolean hasEnd, boolean endAdded, long padding) {
        return new ConversionCounts(tokens, hasEnd ? 1 : 0, endAdded ? 1 : 0, padding, 0, 0, 0, 0, 0);
    }

    ConversionCounts plus(ConversionCounts other) {
        return new ConversionCounts(
                tokens + other.tokens,
                ends + other.ends,
                endsAdded + other.endsAdded,
                padding + other.padding,
                emptyDocuments + other.emptyDocuments,
                blockRows + other.blockRows,
                maskedRows + other.maskedRows,
                likelyBlocks + other.likelyBlocks,
                likelyDocuments + other.likelyDocuments);
    }

    /** Describes the conversion, one sentence for each count that is not 0. */
    List<String> notes(int eos) {
        String end = "the end token (id " + eos + ")";
        return Stream.of(
                        note(tokens, "%,d token ids were taken as they are"),
                        note(endsAdded, "added " + end + " to %,d documents that lacked it"),
                        note(padding, "removed %,d padding tokens from the rows"),
                        note(emptyDocuments, "left out %,d documents without token ids"),
                        note(
                                blockRows,
                                "%,d rows of equal length have begin or end tokens inside, so they were joined as they are"),
                        note(
                                likelyBlocks,
                                "warning: %,d rows have one length and no end token, so they were joined as blocks of a"
                                        + " stream; if they are whole documents, write the end token after each"),
                        note(
                                likelyDocuments,
                                "warning: %,d rows have one length and no end token, so each got one; if they are"
                                        + " blocks of a stream, save them as an .npy array, whose rows are joined"),
                        note(
                                maskedRows,
                                "warning: the labels of %,d rows, or their loss masks, exclude" + LOSS_MASK_ADVICE),
                        note(
                                ends + endsAdded == 0 ? tokens : 0,
                                "warning: " + end + " is not among the %,d ids, so the model will not learn to stop;"
                                        + " check that --tokenizer made the ids, and name the token that ends their"
                                        + " documents with --end-token"))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<String> note(long count, String format) {
        return count == 0 ? Optional.empty() : Optional.of(String.format(Locale.ROOT, format, count));
    }
}
