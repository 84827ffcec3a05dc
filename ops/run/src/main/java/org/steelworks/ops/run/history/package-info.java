/** Inspects any past step of a run: restores its state, forks from it, shows its samples and compares runs. */
package org.steelworks.ops.run.history;
