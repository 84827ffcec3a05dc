/** The basics of a run's folder: its paths, its lock, its list of shards, and reading and copying its files. */
@NullMarked
package org.steelworks.ops.run.folder;

import org.jspecify.annotations.NullMarked;
