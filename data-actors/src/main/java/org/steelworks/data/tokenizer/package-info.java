/** Trains tokenizers, and measures how well they compress a text. */
package org.steelworks.data.tokenizer;
