/** The comparison of two evaluations, as a page and as a file. */
@NullMarked
package org.steelworks.ops.node.dashboard.evaluation;

import org.jspecify.annotations.NullMarked;
