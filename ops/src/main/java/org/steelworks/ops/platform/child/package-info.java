/** Runs work whose size a job decides in child JVMs, so that it cannot exhaust or crash the node's process. */
package org.steelworks.ops.platform.child;
