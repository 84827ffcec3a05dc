/** The job journal: its persistent actor, the scheduler's link to it, and its recovery from the witnesses. */
@NullMarked
package org.steelworks.core.job.journal;

import org.jspecify.annotations.NullMarked;
