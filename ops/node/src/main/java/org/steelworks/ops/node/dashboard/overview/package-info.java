/** The home page, and its lists of jobs and events. */
@NullMarked
package org.steelworks.ops.node.dashboard.overview;

import org.jspecify.annotations.NullMarked;
