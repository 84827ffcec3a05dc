package org.steelworks.text.grammar;

import java.util.Deque;

/**
 * A parser state that is computed on demand, for languages with too many states to express as a {@link Grammar}. Every
 * reachable state can lead to a complete match. Immutable. Equal states share their cached results.
 */
interface DynamicState {
    /**
     * Adds the positions that are reachable without reading a byte. {@code continuation} is the continuation after the whole
     * language.
     */
    void expand(Position continuation, Deque<Position> into);
}
