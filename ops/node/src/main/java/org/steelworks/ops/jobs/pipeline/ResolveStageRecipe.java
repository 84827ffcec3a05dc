package org.steelworks.ops.jobs.pipeline;

import java.util.List;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;

/** Resolves a stage's recipe to YAML, which requires reading the model of the preceding training stage. */
record ResolveStageRecipe(PipelineStages stages, int stage) implements ChildTask<String> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.REQUEST;
    }

    @Override
    public String activity() {
        return "reading the model of stage " + stages.name(stage);
    }

    @Override
    public String run(TaskProgress progress) {
        return stages.recipe(stage, List.of()).resolvedYaml();
    }
}
