package org.steelworks.ops.cli.recipe;

/**
 * One piece of advice on a recipe.
 *
 * @param what is the matter, and why
 * @param hint what to do
 */
public record Advice(String what, String hint) {}
