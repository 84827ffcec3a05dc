/** Finds the input files of a folder, and detects their splits, formats and encodings. */
package org.steelworks.data.read.input;
