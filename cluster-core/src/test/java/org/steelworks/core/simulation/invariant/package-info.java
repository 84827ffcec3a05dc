/** The promises that every simulated schedule must keep. {@link Invariant#all} lists them. */
@NullMarked
package org.steelworks.core.simulation.invariant;

import org.jspecify.annotations.NullMarked;
