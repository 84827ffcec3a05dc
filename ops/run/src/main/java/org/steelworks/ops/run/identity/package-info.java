/** Knows models, example files and reward programs by their content, so that resumed work recognizes its inputs. */
@NullMarked
package org.steelworks.ops.run.identity;

import org.jspecify.annotations.NullMarked;
