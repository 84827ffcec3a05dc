/** What judges answers that a model writes while it learns from them. */
package org.steelworks.core.reward;
