/** The cluster's page, with its nodes, GPUs and actors, and the alerts that other pages show too. */
@NullMarked
package org.steelworks.ops.node.dashboard.cluster;

import org.jspecify.annotations.NullMarked;
