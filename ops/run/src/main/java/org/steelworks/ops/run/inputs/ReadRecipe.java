package org.steelworks.ops.run.inputs;

import org.steelworks.core.job.RecipeSource;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.recipe.RunRecipes;

/** Reads a recipe with its model configurations and chat templates. */
public record ReadRecipe(RecipeSource source) implements ChildTask<Recipe> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.REQUEST;
    }

    @Override
    public String activity() {
        return "reading " + source.name();
    }

    @Override
    public Recipe run(TaskProgress progress) {
        return source.readWith(RunRecipes.reader(progress::activity));
    }
}
