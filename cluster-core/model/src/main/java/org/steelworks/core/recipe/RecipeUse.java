package org.steelworks.core.recipe;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.s3.S3Url;

/** Something outside a recipe that one of its keys names. */
public sealed interface RecipeUse {
    /** Dotted. The key of a stage begins with {@code stages.N}. */
    String key();

    /** What a job does with a path. */
    enum Purpose {
        /** Reads a file, or the files in a folder. Data nodes may have it where the control node does not. */
        DATA,
        /** Reads a model, its configuration or its tokenizer. */
        MODEL,
        /** Reads a model, and adds scores to the run that it belongs to. */
        SCORED_MODEL,
        /** Reads a recipe of cleaning operators, and the models that it names. */
        OPERATORS,
        /** Computes the steps of a run again, with everything that the run's recipe names. */
        VERIFIED_RUN,
        /** The same as {@link #VERIFIED_RUN}, but adds no file to that run. */
        FORKED_RUN,
        /** Reads checkpoints, and links them into a folder beside theirs while it runs. */
        HELD_CHECKPOINTS,
        /** Writes into a folder. */
        OUTPUT
    }

    /**
     * A path.
     *
     * @param path absolute and normalized
     * @param hub what the value means if nothing exists at the path
     */
    record File(String key, Purpose purpose, Path path, Optional<HubName> hub) implements RecipeUse {}

    /** An object in S3, or a folder of them. */
    record Stored(String key, S3Url url, boolean writes) implements RecipeUse {}

    /**
     * A program with its arguments.
     *
     * @param written as in the recipe
     * @param resolved as it would be run: a word that names a file in the recipe's folder is that file's absolute path
     */
    record Program(String key, List<String> written, List<String> resolved) implements RecipeUse {}
}
