/** This machine's memory and GPUs, and the command line and environment of child processes. */
package org.steelworks.ops.platform.machine;
