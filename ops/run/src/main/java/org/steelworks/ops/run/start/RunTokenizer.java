package org.steelworks.ops.run.start;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.NativeVocabularies;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * Copies a run's tokenizer into the run folder at the start, so that it moves with the folder. For a run without a
 * copy, the recipe gives the tokenizer's path. Blocks on disk I/O.
 */
public final class RunTokenizer {
    /** The name of the copy's folder within the run folder. */
    public static final String FOLDER = RunInputCopies.TOKENIZER;

    private static final List<String> FILES = List.of(
            "tokenizer.json",
            "tokenizer_config.json",
            "vocab.json",
            "merges.txt",
            "added_tokens.json",
            "special_tokens_map.json",
            "chat_template.jinja");

    private RunTokenizer() {}

    /** Copies the recipe's tokenizer, unless the run has no tokenizer or already has a copy. */
    public static void ensureCopied(RunFolder run) throws IOException {
        Path dir = run.dir();
        if (run.tokenizerDigest() == null) {
            return;
        }
        String tokenizerPath = RunRecipes.reader().tokenizer(run.resolvedRecipe(), RunFolder.RECIPE, dir);
        // A fine-tuning run copies the tokenizer when it tokenizes its examples.
        if (tokenizerPath != null && (!run.traits().kind().isFineTuning() || !Files.exists(dir.resolve(FOLDER)))) {
            ensureCopied(Path.of(tokenizerPath), dir);
        }
    }

    /**
     * Copies a tokenizer into a run folder that has none. If the run has no steps yet, an existing copy that differs is
     * replaced.
     */
    public static void ensureCopied(Path source, Path dir) throws IOException {
        Path copy = dir.resolve(FOLDER);
        if (Files.exists(copy)
                && !RunInputCopies.hasStarted(dir)
                && !source.startsWith(copy)
                && differs(source, copy)) {
            InitialModelCopy.moveToBackup(copy);
        }
        if (!Files.exists(copy)) {
            copy(source, dir);
        }
    }

    private static boolean differs(Path source, Path copy) throws IOException {
        for (String name : FILES) {
            boolean present = Files.isRegularFile(source.resolve(name));
            if (present != Files.isRegularFile(copy.resolve(name))
                    || (present && Files.mismatch(source.resolve(name), copy.resolve(name)) >= 0)) {
                return true;
            }
        }
        return false;
    }

    /** Copies a tokenizer's files into the folder of a run. */
    public static void copy(Path source, Path dir) throws IOException {
        DirectoryStore store = new DirectoryStore(dir);
        String temporary = FOLDER + ".tmp";
        store.delete(temporary);
        store.makeFolder(temporary);
        AtomicPublish publish = new AtomicPublish(store);
        for (String file : Stream.concat(FILES.stream(), NativeVocabularies.in(source).stream())
                .toList()) {
            if (Files.isRegularFile(source.resolve(file))) {
                publish.file(temporary, file, Files.readAllBytes(source.resolve(file)));
            }
        }
        publish.folder("", temporary, FOLDER);
    }

    /**
     * Returns the existing folders that may hold a run's tokenizer, most likely first.
     *
     * @param dir the run folder
     */
    public static List<Path> candidateFolders(Path dir) throws IOException {
        String recipe = FolderRecipe.recorded(dir);
        String tokenizerPath = recipe.isEmpty() ? null : tokenizerPath(recipe, dir);
        return Stream.of(dir.resolve(FOLDER), tokenizerPath == null ? null : Path.of(tokenizerPath))
                .filter(folder -> folder != null && Files.isDirectory(folder))
                .toList();
    }

    /** Returns the recipe's tokenizer path, or null if this build cannot read the recipe. */
    private static @Nullable String tokenizerPath(String recipe, Path dir) {
        try {
            return RunRecipes.reader().tokenizer(recipe, RunFolder.RECIPE, dir);
        } catch (RecipeException e) {
            return null;
        }
    }
}
