package org.steelworks.text.grammar;

import java.util.Deque;

/**
 * A state of a language that has too many states to write out as a {@link Grammar}. Every state that is reached can be
 * completed. Immutable. Equal states share their cached results.
 */
interface Progress {
    /**
     * Adds the positions that are reachable without reading a byte. {@code then} is the continuation after the whole
     * language.
     */
    void expand(Position then, Deque<Position> into);
}
