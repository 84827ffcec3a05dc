package org.steelworks.ops.run.folder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.hub.NativeVocabularies;
import org.steelworks.core.io.Disk;

/** Gives a run its own copies of another run's files. A copy is durable, and outlives the deletion of the original. */
public final class FileCopies {

    private FileCopies() {}

    /** Recursively copies a folder of immutable files, using hard links if the file system supports them. */
    public static void link(Path from, Path to) throws IOException {
        linkTree(from, to, file -> true);
    }

    /**
     * Hard-links or copies a model folder's safetensors weights, configuration, tokenizer, chat template, model card
     * and licence.
     */
    public static void linkModel(Path from, Path to) throws IOException {
        linkTree(from, to, FileCopies::isModelFile);
    }

    /** Whether a file belongs in the copy of a model. Weights in other formats do not. */
    public static boolean isModelFile(Path file) {
        String name = file.getFileName().toString();
        return Files.isRegularFile(file)
                && (name.matches(".*\\.(safetensors|json|txt|jinja|model)")
                        || NativeVocabularies.isOne(name)
                        || name.equals(MergedAdapterFile.FILE)
                        || name.equals(ModelLicence.CARD)
                        || ModelLicence.isLicenceFile(name));
    }

    private static void linkTree(Path from, Path to, Predicate<Path> filter) throws IOException {
        Disk.createFolders(to);
        for (Path entry : Disk.list(from, filter)) {
            Path copy = to.resolve(entry.getFileName().toString());
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                linkTree(entry, copy, filter);
            } else if (!tryLink(entry.toRealPath(), copy)) {
                Disk.sync(Files.copy(entry, copy));
            }
        }
        Disk.sync(to);
    }

    public static boolean tryLink(Path file, Path link) {
        try {
            Files.createLink(link, file);
            return true;
        } catch (IOException | UnsupportedOperationException otherFileSystem) {
            // The caller falls back to copying, which reports any other error.
            return false;
        }
    }
}
