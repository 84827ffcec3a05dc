/** Runs work whose size depends on user input in child JVMs, so that it cannot exhaust or crash the node's process. */
package org.steelworks.ops.platform.child;
