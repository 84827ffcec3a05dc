/** A run's own copies of what it starts from: the initial model, its tokenizer and its licence. */
@NullMarked
package org.steelworks.ops.run.start;

import org.jspecify.annotations.NullMarked;
