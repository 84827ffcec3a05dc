/** Chooses a run's best step, and compares its model with the starting model on the held-out data. */
@NullMarked
package org.steelworks.ops.run.report;

import org.jspecify.annotations.NullMarked;
