/** A run's recipe: reading it, recording it in the run's folder, and warning of doubtful settings. */
@NullMarked
package org.steelworks.ops.run.recipe;

import org.jspecify.annotations.NullMarked;
