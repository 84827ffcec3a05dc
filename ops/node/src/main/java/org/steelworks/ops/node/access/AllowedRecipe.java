package org.steelworks.ops.node.access;

import java.nio.file.Path;
import org.steelworks.core.job.JobInputs;

/**
 * A recipe that a token may submit.
 *
 * @param folder the folder against which the scheduler may resolve relative paths
 * @param inputs everything that the job may use, or null for an administrator's job
 */
public record AllowedRecipe(Path folder, JobInputs inputs) {}
