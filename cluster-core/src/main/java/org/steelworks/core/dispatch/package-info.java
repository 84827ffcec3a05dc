/** Decides which node runs each attempt of a preprocessing or evaluation job. This package is pure. */
@NullMarked
package org.steelworks.core.dispatch;

import org.jspecify.annotations.NullMarked;
