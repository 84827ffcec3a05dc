package org.steelworks.data.clean.duplicates;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.clean.Deduplicator;

/** Test helpers that run a {@link DuplicateSearch} over a list of texts. */
final class DuplicateSearchFixtures {
    private DuplicateSearchFixtures() {}

    /** Returns which texts are kept, and checks that the number of tasks does not matter. Uses two signature files. */
    static List<Boolean> keepFlags(List<String> texts, List<Deduplicator> deduplicators, Path folder, int memoryLongs)
            throws IOException {
        List<Boolean> keepFlags = keepFlags(texts, deduplicators, folder, memoryLongs, 1);
        for (int tasks : new int[] {3, 17}) {
            assertThat(keepFlags(texts, deduplicators, folder, memoryLongs, tasks))
                    .as("with %d tasks", tasks)
                    .isEqualTo(keepFlags);
        }
        return keepFlags;
    }

    private static List<Boolean> keepFlags(
            List<String> texts, List<Deduplicator> deduplicators, Path folder, int memoryLongs, int tasks)
            throws IOException {
        int half = texts.size() / 2;
        List<Path> files = List.of(
                writeSignatures(folder.resolve("a"), texts.subList(0, half), deduplicators),
                writeSignatures(folder.resolve("b"), texts.subList(half, texts.size()), deduplicators));
        long[] partEnds = {texts.size()};
        try (Duplicates duplicates =
                run(files, partEnds, deduplicators, folder, memoryLongs, tasks, DuplicateSearchTest.UNRELATED)) {
            List<Boolean> keepFlags = new ArrayList<>();
            for (int i = 0; i < texts.size(); i++) {
                keepFlags.add(duplicates.droppedBy(i) == 0);
            }
            return keepFlags;
        }
    }

    /**
     * Creates a search in a new folder, with up to {@code tasks} tasks per stage. The last file's document count is
     * inferred from {@code partEnds}, without reading the file.
     */
    static DuplicateSearch search(
            List<Path> files,
            long[] partEnds,
            List<Deduplicator> deduplicators,
            Path folder,
            int tasks,
            DuplicateSearch.Related related)
            throws IOException {
        long[] fileEnds = new long[files.size()];
        long documents = 0;
        for (int i = 0; i < fileEnds.length - 1; i++) {
            try (Signatures.Reader in = new Signatures.Reader(files.get(i), deduplicators)) {
                for (; in.hasNext(); documents++) {
                    in.nextIndex();
                }
            }
            fileEnds[i] = documents;
        }
        long total = partEnds[partEnds.length - 1];
        fileEnds[fileEnds.length - 1] = total;
        return new DuplicateSearch(
                new SignatureSource(files::get, new Ranges(fileEnds), new Ranges(partEnds), deduplicators, related),
                new SearchFolder(Files.createTempDirectory(folder, "search")),
                0,
                (int) total / tasks + 1);
    }

    static Duplicates run(
            List<Path> files,
            long[] partEnds,
            List<Deduplicator> deduplicators,
            Path folder,
            int memoryLongs,
            int tasks,
            DuplicateSearch.Related related)
            throws IOException {
        DuplicateSearch search = search(files, partEnds, deduplicators, folder, tasks, related);
        for (SearchStage stage : search.stages()) {
            for (SearchTask task : stage.tasks()) {
                search.run(task, "a", memoryLongs);
            }
            search.folder().advance(search.stages());
        }
        return search.result();
    }

    /** Writes a signature file, using each text's list position as its index. */
    static Path writeSignatures(Path file, List<String> texts, List<Deduplicator> deduplicators) throws IOException {
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            for (int i = 0; i < texts.size(); i++) {
                String text = texts.get(i);
                out.write(Signatures.record(
                        i, deduplicators.stream().map(d -> d.signature(text)).toList()));
            }
        }
        return file;
    }
}
