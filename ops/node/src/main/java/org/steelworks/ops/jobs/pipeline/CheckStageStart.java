package org.steelworks.ops.jobs.pipeline;

import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;

/** Runs {@link PipelineStages#requireCurrentStart}, which reads the weights of two models. */
record CheckStageStart(PipelineStages stages, int stage) implements ChildTask<Boolean> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "checking the starting model of stage " + stages.name(stage);
    }

    @Override
    public Boolean run(TaskProgress progress) {
        stages.requireCurrentStart(stage);
        return true;
    }
}
