package org.steelworks.data.clean.duplicates;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.data.clean.Deduplicator;

/**
 * The signatures of all documents that are compared with each other, in the order of the inputs.
 *
 * @param files the path of each file, which has the format of {@link Signatures}
 * @param contents the documents of each file
 * @param parts the documents of each part of the inputs for which example pairs are wanted
 * @param deduplicators whose signatures the files hold
 * @param related whether a document stays beside the one that would be kept for it
 */
public record SignatureSource(
        IntFunction<Path> files,
        Ranges contents,
        Ranges parts,
        List<Deduplicator> deduplicators,
        DuplicateSearch.Related related) {
    long documents() {
        return contents.start(contents.size());
    }
}
