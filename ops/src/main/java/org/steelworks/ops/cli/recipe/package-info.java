/** Recipe options and warnings, and the commands that inspect a recipe without running it. */
package org.steelworks.ops.cli.recipe;
