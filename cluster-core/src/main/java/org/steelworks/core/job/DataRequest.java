package org.steelworks.core.job;

import java.nio.file.Path;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.Recipe;

/**
 * A request to change the data of a job that has no active run.
 *
 * @param recipe the job's recipe
 * @param dir the job's folder, which may not exist yet
 * @param fence the scheduler's fencing token
 */
public record DataRequest(JobId job, Recipe recipe, Path dir, long fence, RunCommand.ChangeData change) {}
