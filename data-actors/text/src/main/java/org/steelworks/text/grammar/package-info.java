/**
 * Constrained decoding: grammars over bytes, the JSON Schema subset that compiles to them, and the tokens that may continue a
 * text. Start at {@link org.steelworks.text.grammar.SchemaCompiler} and {@link org.steelworks.text.grammar.Automaton}.
 */
package org.steelworks.text.grammar;
