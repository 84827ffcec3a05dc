package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.replay.ReplayPlan;

/** Plans a verification job: reads the run's ledger, pins its checkpoints and splits its steps into ranges. */
record PlanVerification(JobId job, Recipe recipe, Path dir) implements ChildTask<PlanVerification.Planned> {
    record Planned(VerifyFolder folder, List<ReplayPlan.Part> parts) {}

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "reading the run in " + recipe.verification().run();
    }

    /** This task must not be killed, because its result is needed to release the pinned checkpoints. */
    @Override
    public boolean killable() {
        return false;
    }

    @Override
    public Planned run(TaskProgress progress) throws IOException {
        VerifyFolder folder = VerifyFolder.open(job, recipe, dir);
        return new Planned(folder, folder.parts());
    }
}
