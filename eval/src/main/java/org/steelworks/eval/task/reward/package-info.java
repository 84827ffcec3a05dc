/** Reward functions, following the rules of Steel-LLM's reinforcement learning. Pure. */
package org.steelworks.eval.task.reward;
