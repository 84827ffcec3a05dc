/** What a node's API and the model server share: listening sockets, paths and responses. */
@NullMarked
package org.steelworks.ops.platform.http;

import org.jspecify.annotations.NullMarked;
