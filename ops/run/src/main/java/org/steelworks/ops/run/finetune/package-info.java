/** Prepares fine-tuning runs (initial weights, tokenized examples, reference scores) and computes rewards. */
package org.steelworks.ops.run.finetune;
