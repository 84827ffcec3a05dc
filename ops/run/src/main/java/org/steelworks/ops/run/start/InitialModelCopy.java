package org.steelworks.ops.run.start;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.run.folder.FileCopies;

/**
 * Copies a run's initial model into its {@code start} folder. A user's files are copied rather than hard-linked,
 * because the user may overwrite them in place. The copies are immutable, so sibling runs share them through hard
 * links. Blocks on disk I/O.
 */
public final class InitialModelCopy {
    private InitialModelCopy() {}

    /**
     * Copies a Hugging Face folder atomically.
     *
     * @param immutable whether nobody writes to the files of {@code source}
     */
    public static void create(Path source, ModelSpec model, boolean immutable, Path run) throws IOException {
        String stamp = stamp(source, model);
        Path tempFolder = run.resolve(RunInputCopies.INITIAL_MODEL_FOLDER + ".tmp");
        Disk.delete(tempFolder);
        Disk.createFolders(tempFolder);
        List<Path> siblingCopies = siblingCopies(run);
        try {
            for (Path file : Disk.list(source, FileCopies::isModelFile)) {
                Path copy = tempFolder.resolve(file.getFileName());
                if (!(immutable && FileCopies.tryLink(file.toRealPath(), copy))
                        && !tryLinkIdentical(file, siblingCopies, copy)) {
                    Disk.sync(Files.copy(file, copy));
                }
            }
        } catch (IOException e) {
            Disk.delete(tempFolder);
            throw new IOException(
                    (RunInputCopies.isTeacherFolder(run) ? "the teacher " : "the starting model ") + source
                            + " cannot be copied into " + run + " (" + e.getMessage()
                            + "): check the free space and the permissions, and start the run again",
                    e);
        }
        Disk.sync(tempFolder);
        new InitialModelOrigin(
                        source.toString(), stamp, stamp(tempFolder, model), InitialModelOrigin.hasLostWrapper(source))
                .write(run);
        Disk.rename(tempFolder, run.resolve(RunInputCopies.INITIAL_MODEL_FOLDER));
        Disk.sync(run);
    }

    /**
     * Replaces the weight files in a run's {@code start} folder with hard links to identical files of neighbouring
     * runs.
     */
    public static void deduplicateWithHardLinks(Path run) throws IOException {
        List<Path> siblingCopies = siblingCopies(run);
        Path link = run.resolve(RunInputCopies.INITIAL_MODEL_FOLDER + ".tmp");
        for (Path file : Disk.list(run.resolve(RunInputCopies.INITIAL_MODEL_FOLDER))) {
            Disk.delete(link);
            if (tryLinkIdentical(file, siblingCopies, link)) {
                Disk.rename(link, file);
            }
        }
    }

    /**
     * Stores the model configuration that the recipe digest covers. The one in {@code start} may list other end tokens.
     */
    public static void saveConfig(ModelSpec model, Path run) throws IOException {
        byte[] json = ModelConfigReader.write(model.base()).toPrettyString().getBytes(StandardCharsets.UTF_8);
        new AtomicPublish(new DirectoryStore(run)).fileIfChanged("", RunInputCopies.CONFIG, json);
    }

    /**
     * Moves an existing folder away from a copy's destination. It is renamed rather than deleted, because it may belong
     * to the user.
     */
    public static void moveToBackup(Path folder) throws IOException {
        Path backup = Files.createTempDirectory(folder.getParent(), folder.getFileName() + ".replaced-");
        Files.move(folder, backup, StandardCopyOption.REPLACE_EXISTING);
        LoggerFactory.getLogger(InitialModelCopy.class)
                .warn("{} is not of this run, and was renamed to {}", folder, backup);
    }

    private static String stamp(Path folder, ModelSpec model) throws IOException {
        try (ModelImport weights = ModelImport.open(folder, model.base())) {
            return weights.stamp();
        }
    }

    /**
     * The {@code start} folders of neighbouring runs and of their teachers. Pipelines and {@code steel finetune} keep
     * their runs one level deeper.
     *
     * @param dir the folder of a run, or of a teacher in it
     */
    private static List<Path> siblingCopies(Path dir) {
        Path own = dir.toAbsolutePath().normalize();
        boolean isTeacher = RunInputCopies.isTeacherFolder(own);
        Path run = isTeacher ? own.resolve("../..").normalize() : own;
        Path parent = run.getParent();
        Stream<Path> nestedSiblings =
                children(parent == null ? null : parent.getParent()).map(other -> other.resolve(run.getFileName()));
        return Stream.concat(children(parent), nestedSiblings)
                .flatMap(other -> Stream.concat(Stream.of(other), children(other.resolve(RunInputCopies.TEACHERS))))
                .filter(other -> !other.equals(own) && Files.isRegularFile(other.resolve(InitialModelOrigin.FILE)))
                .map(other -> other.resolve(RunInputCopies.INITIAL_MODEL_FOLDER))
                .filter(start -> Files.isDirectory(start, LinkOption.NOFOLLOW_LINKS))
                .toList();
    }

    /** Empty for a folder that cannot be listed. */
    private static Stream<Path> children(@Nullable Path folder) {
        try {
            return folder == null || !Files.isDirectory(folder) ? Stream.empty() : Disk.list(folder).stream();
        } catch (IOException | UncheckedIOException notReadable) {
            return Stream.empty();
        }
    }

    /**
     * Tries to create {@code link} as a hard link to an identical weight file of a sibling run. The contents are
     * compared after linking, because the sibling's file may be deleted or replaced concurrently.
     */
    private static boolean tryLinkIdentical(Path file, List<Path> siblingCopies, Path link) throws IOException {
        if (!file.toString().endsWith(".safetensors")) {
            return false;
        }
        for (Path start : siblingCopies) {
            Path other = start.resolve(file.getFileName());
            if (other.toFile().length() == Files.size(file) && FileCopies.tryLink(other, link)) {
                if (Files.isRegularFile(link, LinkOption.NOFOLLOW_LINKS)
                        && Files.getOwner(link).equals(Files.getOwner(link.getParent()))
                        && Files.mismatch(file, link) < 0) {
                    return true;
                }
                Files.delete(link);
            }
        }
        return false;
    }
}
