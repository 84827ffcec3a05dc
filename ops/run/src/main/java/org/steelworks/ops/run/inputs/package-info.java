/** Finds everything that a job will use, and reads its recipe for the control node in a child process. */
package org.steelworks.ops.run.inputs;
