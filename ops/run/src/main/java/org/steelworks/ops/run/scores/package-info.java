/** Scores of a run's checkpoints: choosing the next checkpoint, storing the scores and building their curves. */
package org.steelworks.ops.run.scores;
