/** Computes scores from model outputs. Pure. */
package org.steelworks.eval.score;
