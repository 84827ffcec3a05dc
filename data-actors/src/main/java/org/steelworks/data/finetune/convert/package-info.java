/** Converts Steel-LLM's fine-tuning datasets from their published formats to JSON lines of examples. */
package org.steelworks.data.finetune.convert;
