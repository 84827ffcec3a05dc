package org.steelworks.core.home;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;

/**
 * Names the node that uses a folder outside its own. A copy finds its original by this file, even after the original has
 * moved. Blocks on the disk.
 *
 * @param folder the folder with the mark, so that a copy of that folder counts as unmarked
 */
record OwnerMark(@Nullable String node, @Nullable String folder) {
    private static final String FILE = ".steel-owner";
    private static final int MAX_BYTES = 1 << 14;

    /** @param folder a path without links */
    static Optional<Path> read(Path folder) {
        Path file = folder.resolve(FILE);
        try {
            OwnerMark mark = Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && Files.size(file) <= MAX_BYTES
                    ? JSON.readValue(file.toFile(), OwnerMark.class)
                    : null;
            return mark != null && folder.toString().equals(mark.folder())
                    ? Optional.ofNullable(mark.node()).map(Path::of)
                    : Optional.empty();
        } catch (IOException | IllegalArgumentException e) {
            LoggerFactory.getLogger(OwnerMark.class).debug("{} counts as missing", file, e);
            return Optional.empty();
        }
    }

    /** Creates no folder. A failure is left to the next call. */
    static void write(Path folder, Path node) {
        if (read(folder).equals(Optional.of(node))) {
            return;
        }
        try {
            // The folder's owner may have put a link in the place of the temporary file.
            Files.deleteIfExists(folder.resolve(FILE + ".tmp"));
            Disk.replace(
                    folder.resolve(FILE), JSON.writeValueAsString(new OwnerMark(node.toString(), folder.toString())));
        } catch (IOException e) {
            LoggerFactory.getLogger(OwnerMark.class).debug("{} cannot be marked", folder, e);
        }
    }
}
