/** Finds out how far a stored model can be trusted, and words that for users. */
@NullMarked
package org.steelworks.ops.run.trust;

import org.jspecify.annotations.NullMarked;
