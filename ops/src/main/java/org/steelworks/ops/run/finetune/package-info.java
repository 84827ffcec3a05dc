/** What a fine-tuning run needs before it is a training run like others: its start, and its examples as rows. */
package org.steelworks.ops.run.finetune;
