/** Compares two evaluations question by question. */
package org.steelworks.eval.compare;
