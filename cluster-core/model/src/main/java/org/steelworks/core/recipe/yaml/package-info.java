/** Parses YAML into values that know their file and line, or the override that gave them. */
@NullMarked
package org.steelworks.core.recipe.yaml;

import org.jspecify.annotations.NullMarked;
