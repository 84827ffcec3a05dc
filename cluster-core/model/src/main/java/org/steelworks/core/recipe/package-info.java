/** Reads and validates recipes. */
package org.steelworks.core.recipe;
