/**
 * Knows where a cluster's folder is, and where it was. It finds the present place of a stored path after a move, and keeps
 * a copy of the folder away from the runs of its original.
 */
@NullMarked
package org.steelworks.core.home;

import org.jspecify.annotations.NullMarked;
