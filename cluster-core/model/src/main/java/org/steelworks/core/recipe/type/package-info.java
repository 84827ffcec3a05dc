/** The types of recipe keys. Each reads, writes and describes its values, and knows nothing of the keys that use it. */
@NullMarked
package org.steelworks.core.recipe.type;

import org.jspecify.annotations.NullMarked;
