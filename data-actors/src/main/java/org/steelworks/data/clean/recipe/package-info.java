/** Reads cleaning recipes, and builds their operators and the models that these need. */
package org.steelworks.data.clean.recipe;
