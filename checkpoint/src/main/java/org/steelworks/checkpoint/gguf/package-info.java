/** Writes a model as a GGUF file for llama.cpp and Ollama. */
package org.steelworks.checkpoint.gguf;
