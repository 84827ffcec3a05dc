/** Answers from a fixed set of classes: constrained decoding, a bag-of-words baseline and the report. */
package org.steelworks.eval.classify;
