/** Scores of a run's checkpoints: which is to be scored next, the file that keeps the scores, and the curves that they make. */
package org.steelworks.ops.run.scores;
