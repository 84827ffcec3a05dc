/** Backs up a control node's folder into one file, and restores it. */
@NullMarked
package org.steelworks.ops.admin.backup;

import org.jspecify.annotations.NullMarked;
