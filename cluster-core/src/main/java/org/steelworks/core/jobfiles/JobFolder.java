package org.steelworks.core.jobfiles;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.recipe.RecipeResources;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.RunKind;

/**
 * A job's folder, and what decides whether the job still needs other folders.
 *
 * @param recipe the resolved recipe text
 */
public record JobFolder(JobId job, Path dir, String recipe, RunKind kind, boolean ended, boolean succeeded) {
    /** The local paths that the recipe names. */
    public List<RecipeResource.File> files() throws IOException {
        return resources(RecipeResource.File.class);
    }

    /** The resources of one type that the recipe and its stages name. */
    public <T extends RecipeResource> List<T> resources(Class<T> type) throws IOException {
        try {
            return RecipeResources.of(recipe, "recipe of job " + job, dir, (key, file, parser) -> {
                        throw new IllegalStateException("a resolved recipe names the file of " + key);
                    })
                    .stream()
                    .filter(type::isInstance)
                    .map(type::cast)
                    .toList();
        } catch (RecipeException e) {
            throw new IOException("it is unknown which files job " + job + " needs: " + e.getMessage(), e);
        }
    }

    /** The mirrors of the job or of its stages. */
    public List<S3Url> mirrors() throws IOException {
        return resources(RecipeResource.S3Location.class).stream()
                .filter(location -> location.key().endsWith("checkpoint.mirror"))
                .map(RecipeResource.S3Location::url)
                .toList();
    }

    /** The job's {@code checkpoint.dir} or {@code prepare.out}, if its recipe has one. */
    public List<Path> outputs() throws IOException {
        return files().stream()
                .filter(file -> file.purpose() == RecipeResource.Purpose.OUTPUT)
                .map(RecipeResource.File::path)
                .toList();
    }

    public boolean isStageOf(JobFolder other) {
        return other.kind == RunKind.PIPELINE
                && other.dir.equals(dir.getParent())
                && dir.getFileName().toString().matches("[0-9]+-" + kind.key());
    }
}
