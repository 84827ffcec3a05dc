package org.steelworks.core.model;

/**
 * The part of a parameter that lies in one flat vector. That is all of it, except for an embedding or head too large for one.
 *
 * @param parameter the whole tensor
 * @param first first element inside the parameter
 * @param vector ordinal of the {@link FlatVector}
 * @param offset first element in that vector
 * @param length elements
 */
public record ParameterPiece(Parameter parameter, long first, int vector, long offset, long length) {}
