/** Learns from text which pairs of tokens a byte-level tokenizer merges. Computes only, knows no file. */
package org.steelworks.text.merges;
