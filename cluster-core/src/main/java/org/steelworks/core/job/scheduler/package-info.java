/** The job scheduler's actor, and the parts that run in it: requests, runs, workers, folders and devices. */
@NullMarked
package org.steelworks.core.job.scheduler;

import org.jspecify.annotations.NullMarked;
