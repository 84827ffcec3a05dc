/** The page of one job, and its sections. */
@NullMarked
package org.steelworks.ops.node.dashboard.job;

import org.jspecify.annotations.NullMarked;
