/** What the token ids of a pretraining run mean: its tokenizer, and its begin, end and padding tokens. */
package org.steelworks.ops.run.tokens;
