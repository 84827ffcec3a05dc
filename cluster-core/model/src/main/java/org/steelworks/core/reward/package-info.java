/** The interface of reward functions, which score generated answers during reinforcement learning. */
package org.steelworks.core.reward;
