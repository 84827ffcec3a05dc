/** Derives the prompts and target spans of fine-tuning samples from a model's chat template. */
package org.steelworks.text.chat.sample;
