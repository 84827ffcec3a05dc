package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.io.Disk;

/** Gives a run its own copies of another run's files. A copy is durable, and outlives the deletion of the original. */
public final class FileCopies {

    private FileCopies() {}

    /** Copies files that are never written again. A hard link does that at no cost, where the file system allows one. */
    public static void link(Path from, Path to) throws IOException {
        tree(from, to, file -> true);
    }

    /** Links the files of a folder that describe a model or its prompt. */
    public static void linkModel(Path from, Path to) throws IOException {
        tree(from, to, FileCopies::isOfModel);
    }

    /** Whether a file belongs in the copy of a model. Weights in other formats do not. */
    static boolean isOfModel(Path file) {
        String name = file.getFileName().toString();
        return Files.isRegularFile(file)
                && (name.matches(".*\\.(safetensors|json|txt|jinja|model)")
                        || name.equals(ModelLicence.CARD)
                        || ModelLicence.isLicenceFile(name));
    }

    private static void tree(Path from, Path to, Predicate<Path> wanted) throws IOException {
        Files.createDirectories(to);
        for (Path entry : Disk.list(from, wanted)) {
            Path copy = to.resolve(entry.getFileName().toString());
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                tree(entry, copy, wanted);
            } else if (!linked(entry.toRealPath(), copy)) {
                Disk.sync(Files.copy(entry, copy));
            }
        }
        Disk.sync(to);
    }

    static boolean linked(Path file, Path link) {
        try {
            Files.createLink(link, file);
            return true;
        } catch (IOException | UnsupportedOperationException otherFileSystem) {
            // the copy that follows reports any other cause
            return false;
        }
    }
}
