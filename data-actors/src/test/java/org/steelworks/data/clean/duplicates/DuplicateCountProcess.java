package org.steelworks.data.clean.duplicates;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.dedup.ExactDeduplicator;

/** A process that searches signatures for duplicates and prints how many there are. */
final class DuplicateCountProcess {
    private DuplicateCountProcess() {}

    /** @param arguments the signature file, its document count, and a folder for temporary files */
    public static void main(String[] arguments) throws Exception {
        List<Deduplicator> exact = List.of(new ExactDeduplicator(false, false));
        try (Duplicates duplicates = DuplicateSearchFixtures.run(
                List.of(Path.of(arguments[0])),
                new long[] {Long.parseLong(arguments[1])},
                exact,
                Path.of(arguments[2]),
                1 << 18,
                1,
                (document, other) -> false)) {
            System.out.println(LongStream.range(0, Long.parseLong(arguments[1]))
                    .filter(document -> duplicates.droppedBy(document) == 1)
                    .count());
        }
    }
}
