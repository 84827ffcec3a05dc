/** Describes the PyTorch that {@code steel gpu install} has chosen, and the bridge through which DJL calls it. */
@NullMarked
package org.steelworks.gpu.bridge;

import org.jspecify.annotations.NullMarked;
