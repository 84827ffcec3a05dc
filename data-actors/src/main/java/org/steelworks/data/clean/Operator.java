package org.steelworks.data.clean;

/** One step of a cleaning recipe, named as in Data-Juicer. Implementations are immutable and thread-safe. */
public sealed interface Operator permits Mapper, Filter, Deduplicator {
    /** The recipe's name of the operator, such as {@code clean_email_mapper}. */
    String name();
}
