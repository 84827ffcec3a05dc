/**
 * The parts of an exported model besides its weights: origin, scores and prompt format. Shared by export and download.
 */
package org.steelworks.ops.run.export;
