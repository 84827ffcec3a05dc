/** Encodes conversations, preference pairs and prompts as token rows with loss masks, for fine-tuning. */
package org.steelworks.data.finetune.example;
