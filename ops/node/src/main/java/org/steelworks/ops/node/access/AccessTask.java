package org.steelworks.ops.node.access;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.job.JobInputs;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.inputs.Input;

/**
 * Runs one access check for a token in a child process. The node checks hub models afterwards, so that a slow hub does
 * not tie up a child.
 *
 * @param dir the job's folder, or null
 */
record AccessTask<T>(TokenAccess access, HubSettings hub, Path dir, Check<T> check)
        implements ChildTask<AccessTask.Result<T>> {
    sealed interface Check<T> {
        T run(RecipeAccess access);
    }

    record OfFile(Path file) implements Check<String> {
        @Override
        public String run(RecipeAccess access) {
            return access.text(file);
        }
    }

    record OfRecipe(String text, String name, Path folder) implements Check<AllowedRecipe> {
        @Override
        public AllowedRecipe run(RecipeAccess access) {
            return access.recipe(text, name, folder);
        }
    }

    record OfRun(String key, Path run) implements Check<Path> {
        @Override
        public Path run(RecipeAccess access) {
            return access.run(key, run);
        }
    }

    record OfOptions(List<String> options, Path folder) implements Check<JobInputs> {
        @Override
        public JobInputs run(RecipeAccess access) {
            return access.options(options, folder);
        }
    }

    /** @param refusal null if all inputs other than the hub models have passed */
    record Result<T>(T value, List<Input.HubModel> hubModels, AccessRefused refusal) {}

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.REQUEST;
    }

    @Override
    public String activity() {
        return "checking the recipe";
    }

    @Override
    public Result<T> run(TaskProgress progress) {
        RecipeAccess recipe = new RecipeAccess(access, hub, dir, progress);
        try {
            return new Result<>(check.run(recipe), recipe.hubModels(), null);
        } catch (AccessRefused e) {
            return new Result<>(null, recipe.hubModels(), e);
        }
    }
}
