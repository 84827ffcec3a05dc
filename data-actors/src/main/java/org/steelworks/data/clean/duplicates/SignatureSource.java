package org.steelworks.data.clean.duplicates;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.data.clean.Deduplicator;

/**
 * The signatures of all documents that are deduplicated together, in input order.
 *
 * @param files the path of each file, in the format of {@link Signatures}
 * @param fileRanges the document range of each file
 * @param partRanges the document range of each input part for which example pairs are collected
 * @param deduplicators the deduplicators that computed the signatures
 * @param related identifies pairs of documents that must not count as duplicates
 */
public record SignatureSource(
        IntFunction<Path> files,
        Ranges fileRanges,
        Ranges partRanges,
        List<Deduplicator> deduplicators,
        DuplicateSearch.Related related) {
    long documentCount() {
        return fileRanges.start(fileRanges.size());
    }
}
