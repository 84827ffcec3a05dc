/** Runs evaluations and writes their result files. */
package org.steelworks.eval.run;
