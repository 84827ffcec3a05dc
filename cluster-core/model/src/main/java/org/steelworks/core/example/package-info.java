/** Encodings of fine-tuning samples: tokens with loss masks, preference pairs and prompts. */
package org.steelworks.core.example;
