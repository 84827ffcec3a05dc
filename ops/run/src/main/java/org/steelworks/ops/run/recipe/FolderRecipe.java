package org.steelworks.ops.run.recipe;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.MixtureWeightDefault;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.spec.SpecDigest.ChangeableValues;
import org.steelworks.ops.run.folder.RunFolder;

/** Reads, compares and replaces the recipe recorded in a run folder. Blocks on disk I/O. */
public final class FolderRecipe {
    private static final Pattern DIGEST = Pattern.compile("# recipe digest (\\S+).*");

    /** Precedes the run's initial {@link ChangeableValues}, which end the recipe's first line. */
    private static final String INITIAL_VALUES = "; the run began with ";

    private FolderRecipe() {}

    /** The text of {@code recipe.resolved.yaml}: the digest in its first line, then every key. */
    public static byte[] text(RunFolder folder) throws IOException {
        String header = "# recipe digest " + folder.recipeDigest() + " of model, data and training settings";
        return withHeader(header, folder.resolvedRecipe(), folder.dir());
    }

    /**
     * Returns the values that the digest of a folder's recipe covers, although a resume may change them. Empty if the
     * folder has no digest yet.
     */
    public static Optional<ChangeableValues> initialValues(Path dir) throws IOException {
        String recorded = recorded(dir);
        if (digestIn(recorded) == null) {
            return Optional.empty();
        }
        String header = header(recorded);
        int start = header.indexOf(INITIAL_VALUES);
        if (start < 0) {
            // The releases that wrote no such values let no resume change them.
            return changeableValues(recorded, dir);
        }
        try {
            return Optional.ofNullable(
                    JSON.readValue(header.substring(start + INITIAL_VALUES.length()), ChangeableValues.class));
        } catch (JsonProcessingException e) {
            throw editedHeader(dir);
        }
    }

    private static Optional<ChangeableValues> changeableValues(String resolved, Path dir) {
        try {
            return Optional.ofNullable(RunRecipes.reader()
                    .fixedKeys(resolved, RunFolder.RECIPE, dir)
                    .changeable());
        } catch (RecipeException e) {
            // The comparison with the recorded recipe reports this error.
            return Optional.empty();
        }
    }

    /**
     * Joins a recipe and its first line, with the initial values. The line of an earlier release gets them only once
     * they differ from the recipe's.
     */
    private static byte[] withHeader(String header, String resolved, Path dir) throws IOException {
        Optional<ChangeableValues> stored = initialValues(dir);
        Optional<ChangeableValues> current = changeableValues(resolved, dir);
        Optional<ChangeableValues> initial = stored.or(() -> current);
        boolean isImplied = stored.equals(current) && !header(recorded(dir)).contains(INITIAL_VALUES);
        String values = "";
        if (initial.isPresent() && !isImplied && !header.contains(INITIAL_VALUES)) {
            // YAML ends a comment at some characters outside ASCII.
            values = INITIAL_VALUES
                    + JSON.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII).writeValueAsString(initial.get());
        }
        return (header + values + "\n" + resolved).getBytes(StandardCharsets.UTF_8);
    }

    private static String header(String recorded) {
        return recorded.lines().findFirst().orElse("");
    }

    private static IOException editedHeader(Path dir) {
        return new IOException(dir.resolve(RunFolder.RECIPE)
                + " does not begin with the recipe's digest: it was edited; restore the first line");
    }

    /**
     * Checks that the folder holds no steps or checkpoints of a different recipe.
     *
     * @throws IOException if it does; the message gives the differences and a remedy
     */
    public static void requireSame(RunFolder folder, RecipeReader recipes) throws IOException {
        String recorded = recorded(folder.dir());
        long steps = steps(folder.dir());
        String digest = digestIn(steps > 0 ? recorded : "");
        if (digest == null) {
            digest = newestCheckpoint(folder.checkpoints())
                    .map(CheckpointMetadata::recipeDigest)
                    .orElse(null);
        }
        FolderRule.FolderContents contents = new FolderRule.FolderContents(
                folder.dir().toString(),
                folder.checkpoints().toString(),
                steps,
                checkpoints(folder.checkpoints(), steps),
                digest);
        String mismatchError = FolderRule.mismatchError(
                contents, folder.recipeDigest(), differences(folder.dir(), recorded, folder.resolvedRecipe(), recipes));
        if (mismatchError != null) {
            throw new IOException(mismatchError);
        }
    }

    /**
     * Compares only the settings with the recorded recipe, so the run's data need not be opened.
     *
     * @param resolved the text of the run's resolved recipe
     * @return an error message with a remedy, or null if the run may use the folder
     */
    public static @Nullable String mismatchError(Path dir, String resolved, RecipeReader recipes) throws IOException {
        return mismatchError(dir, recorded(dir), resolved, recipes);
    }

    /** Compares the settings, using the newest chapter's thread count instead of the recorded recipe's. */
    public static @Nullable String mismatchError(
            Path dir, @Nullable RunThreads threads, String resolved, RecipeReader recipes) throws IOException {
        String recorded = recorded(dir);
        return mismatchError(
                dir,
                threads == null ? recorded : RunThreads.withThreads(recorded, threads.current()),
                resolved,
                recipes);
    }

    private static @Nullable String mismatchError(Path dir, String recorded, String resolved, RecipeReader recipes)
            throws IOException {
        long steps = steps(dir);
        FolderRule.FolderContents contents = new FolderRule.FolderContents(
                dir.toString(),
                dir.resolve("checkpoints").toString(),
                steps,
                checkpoints(dir.resolve("checkpoints"), steps),
                null);
        return FolderRule.mismatchError(contents, null, differences(dir, recorded, resolved, recipes));
    }

    /**
     * Fills in an omitted {@code data.template} or omitted mixture weights from the run in the folder, if there is one.
     */
    public static Recipe inheritRunDefaults(Recipe recipe, Path dir, RecipeReader recipes) throws IOException {
        String recorded = TemplateDefault.applies(recipe) || MixtureWeightDefault.applies(recipe) ? recorded(dir) : "";
        if (recorded.isEmpty()) {
            return recipe;
        }
        try {
            FixedRecipeKeys run = recipes.fixedKeys(recorded, RunFolder.RECIPE, dir);
            return MixtureWeightDefault.inheritFromRun(TemplateDefault.applyRunDefault(recipe, run), run);
        } catch (RecipeException e) {
            // The later comparison with the recorded recipe reports this error.
            return recipe;
        }
    }

    /** The digest in the first line of a folder's recipe; null before the run has started. */
    public static @Nullable String digest(Path dir) throws IOException {
        return digestIn(recorded(dir));
    }

    /** The text of a folder's recipe, or empty if it has none. */
    public static String recorded(Path dir) throws IOException {
        Path file = dir.resolve(RunFolder.RECIPE);
        return Files.isRegularFile(file) ? Files.readString(file) : "";
    }

    /** Counts the checkpoints. Incomplete checkpoints alone do not bind a folder to a recipe. */
    private static int checkpoints(Path dir, long steps) throws IOException {
        return Files.isDirectory(dir) && (steps > 0 || newestCheckpoint(dir).isPresent())
                ? new CheckpointCatalog(new DirectoryStore(dir))
                        .publishedSteps()
                        .size()
                : 0;
    }

    private static Optional<CheckpointMetadata> newestCheckpoint(Path checkpoints) throws IOException {
        return Files.isDirectory(checkpoints)
                ? new CheckpointCatalog(new DirectoryStore(checkpoints)).newest(any -> true)
                : Optional.empty();
    }

    /**
     * Atomically and durably replaces a folder's recipe with one that has the same digest.
     *
     * @param resolved the new recipe's text
     * @throws IOException if the folder has no recipe, or the write fails
     */
    public static void replace(Path dir, String resolved) throws IOException {
        String header = header(recorded(dir));
        if (!DIGEST.matcher(header).matches()) {
            throw editedHeader(dir);
        }
        byte[] text = withHeader(header, resolved, dir);
        new AtomicPublish(new DirectoryStore(dir)).file("", RunFolder.RECIPE, text);
    }

    /** The number of steps in a folder's step ledger, or 0 if it has none. */
    public static long steps(Path dir) throws IOException {
        return Files.isDirectory(dir) ? StepLedgerReader.lastStep(new DirectoryStore(dir), "") : 0;
    }

    /** The digest in the recorded recipe's first line, or null. */
    private static @Nullable String digestIn(String recorded) {
        Matcher first = DIGEST.matcher(header(recorded));
        return first.matches() ? first.group(1) : null;
    }

    /** Describes each setting that differs from the folder's recipe, even if the folder has no steps. */
    public static List<String> differences(Path dir, String resolved, RecipeReader recipes) throws IOException {
        return differences(dir, recorded(dir), resolved, recipes);
    }

    private static List<String> differences(Path dir, String recorded, String resolved, RecipeReader recipes) {
        if (recorded.isEmpty()) {
            return List.of();
        }
        FixedRecipeKeys submitted = recipes.fixedKeys(resolved, RunFolder.RECIPE, dir);
        try {
            return submitted.differences(recipes.fixedKeys(recorded, RunFolder.RECIPE, dir));
        } catch (RecipeException e) {
            return List.of("the recipe recorded there cannot be read (" + e.getMessage() + ")");
        }
    }
}
