/** Trains the merges of a byte-level BPE tokenizer. Performs no I/O. */
package org.steelworks.text.merges;
