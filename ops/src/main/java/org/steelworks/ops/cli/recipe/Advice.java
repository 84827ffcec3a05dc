package org.steelworks.ops.cli.recipe;

/**
 * A warning about a recipe.
 *
 * @param problem the problem and its cause
 * @param hint the remedy
 */
public record Advice(String problem, String hint) {}
