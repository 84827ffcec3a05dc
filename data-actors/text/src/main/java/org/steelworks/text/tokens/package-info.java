/**
 * Converts between text and token IDs for any tokenizer. This is the only package that uses DJL's tokenizer library. It
 * chooses between that library and the encoder in {@code text.bpe}.
 */
package org.steelworks.text.tokens;
