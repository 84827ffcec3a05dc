/** Weight sources that derive a model from others while it is read: fewer layers, a mean, or rows for new tokens. */
@NullMarked
package org.steelworks.checkpoint.edit;

import org.jspecify.annotations.NullMarked;
