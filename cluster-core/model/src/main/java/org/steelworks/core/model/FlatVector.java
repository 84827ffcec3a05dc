package org.steelworks.core.model;

/**
 * A flat parameter vector: all parameters of one kind in one section, concatenated. An embedding or head that is too
 * large for one buffer is split by rows into several vectors.
 *
 * @param ordinal the index in {@link ParameterTable#vectors()}
 * @param section 0 is the embedding, 1..L the decoder layers, L+1 the head
 * @param kind how mixed precision treats the vector
 * @param length the number of elements
 */
public record FlatVector(int ordinal, int section, VectorKind kind, long length) {}
