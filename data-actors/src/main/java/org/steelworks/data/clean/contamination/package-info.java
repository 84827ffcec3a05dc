/** Finds the questions of benchmarks in documents. */
package org.steelworks.data.clean.contamination;
