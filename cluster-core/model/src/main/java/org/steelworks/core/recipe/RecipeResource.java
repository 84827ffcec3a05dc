package org.steelworks.core.recipe;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.s3.S3Url;

/** An external resource that a recipe key refers to. */
public sealed interface RecipeResource {
    /** Returns the dotted key. Keys of a pipeline stage begin with {@code stages.N}. */
    String key();

    /** How a job uses a path. */
    enum Purpose {
        /** Reads a file, or the files in a folder. The path may exist on data nodes but not on the control node. */
        DATA,
        /** Reads a model, its configuration or its tokenizer. */
        MODEL,
        /** Reads a model, and writes evaluation scores into the run that produced it. */
        SCORED_MODEL,
        /** Reads a recipe of preprocessing operators, and the models that it refers to. */
        OPERATORS,
        /** Replays a run's steps, using everything that the run's recipe refers to. */
        VERIFIED_RUN,
        /** The same as {@link #VERIFIED_RUN}, but adds no file to that run. */
        FORKED_RUN,
        /** Reads checkpoints, and links them into a sibling folder while the job runs. */
        HELD_CHECKPOINTS,
        /** Writes into a folder. */
        OUTPUT
    }

    /**
     * A local path.
     *
     * @param path absolute and normalized
     * @param hub the hub model to use if the path does not exist
     */
    record File(String key, Purpose purpose, Path path, Optional<HubName> hub) implements RecipeResource {}

    /** A data set on a hub. */
    record HubDataset(String key, HubName name) implements RecipeResource {}

    /** An object in S3, or a folder of them. */
    record S3Location(String key, S3Url url, boolean writes) implements RecipeResource {}

    /** The server of an experiment tracker. */
    record Tracker(String key, String url) implements RecipeResource {}

    /** The server against which episodes are played. */
    record Environment(String key, String url) implements RecipeResource {}

    /**
     * A command line.
     *
     * @param rawArguments the arguments as written in the recipe
     * @param resolvedArguments the arguments to execute, with files in the recipe's folder resolved to absolute paths
     */
    record Program(String key, List<String> rawArguments, List<String> resolvedArguments) implements RecipeResource {}
}
