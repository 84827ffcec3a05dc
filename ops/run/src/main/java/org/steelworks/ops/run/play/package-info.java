/** Episodes outside training: for evaluations, rejection sampling and plans. */
@NullMarked
package org.steelworks.ops.run.play;

import org.jspecify.annotations.NullMarked;
