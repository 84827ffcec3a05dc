/** What libtorch keeps of each sequence during generation: keys and values, and the states of other layers. */
@NullMarked
package org.steelworks.gpu.cache;

import org.jspecify.annotations.NullMarked;
