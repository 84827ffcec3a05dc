package org.steelworks.ops.run.inputs;

import java.nio.file.Path;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.s3.S3Url;

/** An external resource that a job's recipe refers to. Paths are absolute. */
public sealed interface Input {
    /** The recipe key that leads to it. */
    String key();

    /** A file, or a folder with everything in it. */
    record Read(String key, Path path) implements Input {}

    /** A model or data set on the hub, or its copy in the cache. */
    record HubModel(String key, HubName name) implements Input {}

    /** An S3 object or prefix. Its contents cannot refer to further inputs. */
    record S3Location(String key, S3Url url, boolean writes) implements Input {}

    /** The server of an experiment tracker. */
    record Tracker(String key, String url) implements Input {}

    /** The server against which the job plays episodes. A replay contacts none. */
    record Environment(String key, String url) implements Input {}

    /** The command of a reward or of a document filter. */
    record Program(RecipeResource.Program command) implements Input {
        @Override
        public String key() {
            return command.key();
        }
    }

    /** A folder for the job's results. */
    record Output(String key, Path path) implements Input {}

    /** The folder of another run, to which the job adds files. */
    record RunOutput(String key, Path run) implements Input {}
}
