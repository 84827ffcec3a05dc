/** The original's own fine-tuning sets: from the files in which they are published to lines of examples. */
package org.steelworks.data.finetune.convert;
