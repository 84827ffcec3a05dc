/**
 * Byte-level and SentencePiece-like BPE encoding and decoding that matches Hugging Face tokenizers. This package reads
 * no tokenizer files. {@code text.tokens} decides which tokenizers it is used for.
 */
package org.steelworks.text.bpe;
