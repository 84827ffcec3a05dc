package org.steelworks.ops.admin.join;

import java.io.IOException;

/** A name does not resolve, or no control node answers. Both are normal while machines start, so a node tries again. */
public final class NotReachableYet extends IOException {
    NotReachableYet(String reason) {
        super(reason);
    }
}
