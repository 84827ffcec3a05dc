/** Per-operator data for the preprocessing report: histograms, texts near the filter bounds, and examples. */
package org.steelworks.data.clean.evidence;
