package org.steelworks.data.clean.flow;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;

/**
 * Raw files that become one file of cleaned documents.
 *
 * @param name the set's name. Its documents go to {@code name.jsonl}.
 * @param paths files, and folders that are read recursively
 * @param format the format of all files
 * @param textField the field that holds a plain record's text
 * @param texts how text files are read
 * @param recipe the operators. If there are none, the texts are only converted.
 * @param recipeDigest identifies the recipe and its parameters. Work done under another digest is not reused.
 * @param earlierRecipeDigests the digests that the recipe had in earlier releases, whose finished results stay valid
 */
@RecordBuilder
public record InputSet(
        String name,
        List<Path> paths,
        RawFormat format,
        TextField textField,
        TextFileOptions texts,
        OperatorRecipe recipe,
        String recipeDigest,
        List<String> earlierRecipeDigests)
        implements InputSetBuilder.With {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");
    private static final Set<String> RESERVED_NAMES = Set.of("quarantine", "trace", "events");

    /** Creates a set whose recipe has had no other digest. */
    public InputSet(
            String name,
            List<Path> paths,
            RawFormat format,
            TextField textField,
            TextFileOptions texts,
            OperatorRecipe recipe,
            String recipeDigest) {
        this(name, paths, format, textField, texts, recipe, recipeDigest, List.of());
    }

    /** Creates a set that reads each record's {@code text} field and uses the default text file settings. */
    public InputSet(String name, List<Path> paths, RawFormat format, OperatorRecipe recipe, String recipeDigest) {
        this(name, paths, format, TextField.TEXT, TextFileOptions.DEFAULT, recipe, recipeDigest);
    }

    /**
     * The maximum length in characters of a document split from a text file. It is 90% of the filters' limit, since
     * mappers may add text.
     */
    public int maxDocumentChars() {
        int limit = recipe.maxDocumentChars();
        return limit == Integer.MAX_VALUE ? limit : Math.max(1, limit / 10 * 9);
    }

    public InputSet {
        paths = List.copyOf(paths);
        earlierRecipeDigests = List.copyOf(earlierRecipeDigests);
        if (!NAME.matcher(name).matches() || RESERVED_NAMES.contains(name)) {
            throw new IllegalArgumentException("input set \"" + name + "\": a name has letters, digits, dot, dash and "
                    + "underscore, at most 100, begins with a letter or digit, and is not one of " + RESERVED_NAMES);
        }
        if (paths.isEmpty()) {
            throw new IllegalArgumentException(
                    "input set \"" + name + "\" has no path; name at least one file or folder");
        }
    }
}
