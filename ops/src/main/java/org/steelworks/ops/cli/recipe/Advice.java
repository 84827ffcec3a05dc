package org.steelworks.ops.cli.recipe;

/**
 * A warning about a recipe.
 *
 * @param what the problem and its cause
 * @param hint the remedy
 */
public record Advice(String what, String hint) {}
