package org.steelworks.ops.node.access;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.core.job.JobInputs;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.inputs.InputResolver;

/**
 * Resolves a job's recipe again when the job starts. Throws an {@link IOException} if the recipe references an input
 * that was not approved at submission.
 */
record StartCheck(String recipe, Path dir, ApprovedInputsCheck listed, HubSettings hub)
        implements ChildTask<JobInputs> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.REQUEST;
    }

    @Override
    public String activity() {
        return "checking the job's inputs";
    }

    @Override
    public JobInputs run(TaskProgress progress) throws IOException {
        try {
            return RecipeAccess.translateErrors(
                    () -> new InputResolver(listed, hub, progress).resolveStored(recipe, dir));
        } catch (AccessRefused e) {
            throw new IOException(e.getMessage() + ". " + e.hint(), e);
        }
    }
}
