package org.steelworks.ops.jobs.prepare;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.recipe.Decontamination;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.RecipeText;

/**
 * The operators of a preprocessing job, loaded from a bundled recipe or a file.
 *
 * @param operators the operators, in order
 * @param text the recipe's source, from which other processes rebuild the operators
 * @param digest the digest of the recipe's text and model files; work done under another digest is not reused
 * @param earlierDigests see {@link OperatorRecipeReader.RecipeFile}
 * @param unusedKeys Data-Juicer's keys for data paths and execution, which have no effect here
 */
public record CleaningRecipe(
        OperatorRecipe operators,
        RecipeText text,
        String digest,
        List<String> earlierDigests,
        List<String> unusedKeys) {
    public CleaningRecipe {
        unusedKeys = List.copyOf(unusedKeys);
    }

    /** Reads a whole recipe for a local command. */
    public static CleaningRecipe of(String nameOrFile) throws IOException {
        return of(nameOrFile, List.of(), List.of(), false);
    }

    /**
     * Reads a recipe.
     *
     * @param nameOrFile a bundled recipe's name, or a file in Data-Juicer's format
     * @param skipped the operators to leave out
     * @param benchmarks the files and folders whose questions no document may contain
     * @param confined whether programs run without the node's credentials
     * @throws org.steelworks.data.clean.recipe.OperatorRecipeException if the recipe or a benchmark is invalid
     * @throws IOException if the file cannot be read
     */
    public static CleaningRecipe of(String nameOrFile, List<String> skipped, List<Path> benchmarks, boolean confined)
            throws IOException {
        boolean bundled = OperatorRecipeReader.bundledNames().contains(nameOrFile);
        // paths in a bundled recipe are relative to the working directory
        Path file = Path.of(bundled ? nameOrFile + ".yaml" : nameOrFile);
        RecipeText text = new RecipeText(
                absolute(file),
                bundled ? bundledText(nameOrFile) : text(file),
                skipped,
                Decontamination.of(benchmarks),
                confined);
        OperatorRecipeReader.RecipeFile parsed = text.read();
        return new CleaningRecipe(
                parsed.recipe(),
                text,
                parsed.digest(),
                parsed.earlierDigests(),
                bundled ? List.of() : parsed.unusedKeys());
    }

    private static String absolute(Path file) {
        return file.toAbsolutePath().normalize().toString();
    }

    /** A recipe without operators, which only converts documents. */
    public static CleaningRecipe none() {
        return new CleaningRecipe(
                new OperatorRecipe("none", List.of()), new RecipeText("none", ""), "none", List.of(), List.of());
    }

    private static String text(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException("recipe " + file
                    + ": there is neither such a file nor a bundled recipe of that name; the bundled recipes are "
                    + String.join(", ", OperatorRecipeReader.bundledNames()));
        }
        try {
            return Files.readString(file, StandardCharsets.UTF_8);
        } catch (CharacterCodingException e) {
            throw new IOException("recipe " + file + ": is not UTF-8 text; save it as UTF-8", e);
        }
    }

    private static String bundledText(String name) throws IOException {
        try (InputStream in = OperatorRecipeReader.class.getResourceAsStream("/recipes/" + name + ".yaml")) {
            if (in == null) {
                throw new IOException(
                        "resource recipes/" + name + ".yaml is missing from this build: rebuild Steelworks");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
