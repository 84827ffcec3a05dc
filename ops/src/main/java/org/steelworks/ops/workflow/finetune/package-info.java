/** Fine-tuning without a recipe: from a file of examples to a measured and exported model. */
package org.steelworks.ops.workflow.finetune;
