/** Conversations, pairs and prompts as rows of marked tokens, which fine-tuning learns from. */
package org.steelworks.data.finetune.example;
