/** Message counts, delays and failures of a node's actors. */
@NullMarked
package org.steelworks.core.health;

import org.jspecify.annotations.NullMarked;
