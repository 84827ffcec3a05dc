package org.steelworks.ops.node.access;

import java.nio.file.Path;
import org.steelworks.core.job.JobInputs;

/**
 * A recipe that a token may submit.
 *
 * @param folder against which the scheduler may resolve its relative paths
 * @param inputs all that its job may use; null for an administrator's job
 */
public record AllowedRecipe(Path folder, JobInputs inputs) {}
