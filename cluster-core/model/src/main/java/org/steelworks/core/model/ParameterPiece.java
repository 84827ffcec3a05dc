package org.steelworks.core.model;

/**
 * The part of a parameter that is stored in one flat vector. Only an oversized embedding or head has several pieces.
 *
 * @param parameter the whole tensor
 * @param first the piece's first element within the parameter
 * @param vector the ordinal of the {@link FlatVector}
 * @param offset the piece's first element within that vector
 * @param length the number of elements
 */
public record ParameterPiece(Parameter parameter, long first, int vector, long offset, long length) {}
