/** Reward functions, which score generated answers, and the users' programs that score answers or documents. */
package org.steelworks.core.reward;
