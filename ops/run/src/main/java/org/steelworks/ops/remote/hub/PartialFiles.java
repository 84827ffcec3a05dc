package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Manages the partial downloads of one blob. Each download writes its own file, because {@code flock} is not exclusive
 * on some cluster file systems. Resuming copies the partial file instead of renaming it, since its original writer
 * could otherwise modify it after verification.
 */
record PartialFiles(Path blob) {
    private static final String INFIX = ".steel-";
    private static final String SUFFIX = ".incomplete";

    /** The file from which a download resumes. It may not exist. */
    Path longest() {
        return all().stream()
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElse(legacyPath());
    }

    /** Creates a file with the bytes of the longest download so far. */
    Path resume() throws IOException {
        Path earlier = longest();
        Path partial = Files.createDirectories(blob.getParent())
                .resolve(blob.getFileName() + INFIX + UUID.randomUUID() + SUFFIX);
        try {
            return Files.isRegularFile(earlier) && Files.isReadable(earlier)
                    ? Files.copy(earlier, partial)
                    : Files.createFile(partial);
        } catch (IOException e) {
            Files.deleteIfExists(partial);
            if (Files.exists(earlier)) {
                throw e;
            }
            return Files.createFile(partial);
        }
    }

    void deleteExcept(Path kept) {
        for (Path file : all()) {
            try {
                if (!file.equals(kept)) {
                    Files.deleteIfExists(file);
                }
            } catch (IOException e) {
                LoggerFactory.getLogger(PartialFiles.class)
                        .warn("the partial download {} cannot be deleted: {}", file, e.toString());
            }
        }
    }

    /** Returns the partial file path used by {@code huggingface_hub} and by earlier versions of Steelworks. */
    private Path legacyPath() {
        return blob.resolveSibling(blob.getFileName() + SUFFIX);
    }

    private List<Path> all() {
        return Stream.ofNullable(blob.getParent().toFile().list())
                .flatMap(Stream::of)
                .filter(name -> name.startsWith(blob.getFileName() + INFIX) || name.equals(blob.getFileName() + SUFFIX))
                .map(blob::resolveSibling)
                .toList();
    }
}
