/** The database of a cluster's control nodes: its connections, its tables and its health. */
@NullMarked
package org.steelworks.core.database;

import org.jspecify.annotations.NullMarked;
