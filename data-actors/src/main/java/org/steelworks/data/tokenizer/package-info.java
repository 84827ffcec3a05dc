/** Makes tokenizers from text, and tells how well one fits a text. */
package org.steelworks.data.tokenizer;
