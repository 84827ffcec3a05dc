package org.steelworks.core.model;

/**
 * One flat parameter vector: all parameters of one kind of one section, one after another. An embedding or head
 * that is too large for one buffer has several vectors, each a block of its rows.
 *
 * @param ordinal position in {@link ParameterTable#vectors()}
 * @param section 0 is the embedding, 1..L the decoder layers, L+1 the head
 * @param kind what mixed precision does with it
 * @param length elements
 */
public record FlatVector(int ordinal, int section, VectorKind kind, long length) {}
