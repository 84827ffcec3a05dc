/** The width of text in a terminal. */
@NullMarked
package org.steelworks.ops.platform.text;

import org.jspecify.annotations.NullMarked;
