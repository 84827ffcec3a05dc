/** Returns to any step of a run: its state, forks from it, the samples that it trained on, and how runs differ. */
package org.steelworks.ops.run.history;
