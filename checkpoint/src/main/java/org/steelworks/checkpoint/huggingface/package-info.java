/** Imports and exports Hugging Face model folders. */
package org.steelworks.checkpoint.huggingface;
