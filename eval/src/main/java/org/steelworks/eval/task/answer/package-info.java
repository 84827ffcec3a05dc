/** Extracts answers from generated text with the rules of Steel-LLM's evaluation. Pure. */
package org.steelworks.eval.task.answer;
