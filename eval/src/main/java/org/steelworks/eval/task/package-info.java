/** Evaluation tasks, their questions and their prompts. Pure. */
package org.steelworks.eval.task;
