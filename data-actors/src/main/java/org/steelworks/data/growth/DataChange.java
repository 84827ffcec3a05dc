package org.steelworks.data.growth;

import org.steelworks.core.generation.DataPlace;

/** A change to a run's data after the run has started. */
public sealed interface DataChange permits Addition, MixtureChange {

    /** When the change takes effect, or null while it is pending. */
    DataPlace place();

    /** Returns a copy that takes effect at the given position. */
    DataChange at(DataPlace position);
}
