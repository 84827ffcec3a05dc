/** Charts, and the pages that relate training runs to each other: sweeps, forks and comparisons. */
@NullMarked
package org.steelworks.ops.node.dashboard.experiment;

import org.jspecify.annotations.NullMarked;
