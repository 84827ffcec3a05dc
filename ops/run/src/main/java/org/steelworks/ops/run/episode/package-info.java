/** Episodes of several turns between a model and an environment. */
@NullMarked
package org.steelworks.ops.run.episode;

import org.jspecify.annotations.NullMarked;
