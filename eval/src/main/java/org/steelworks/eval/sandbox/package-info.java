/** Runs model-generated programs in a sandbox. */
package org.steelworks.eval.sandbox;
