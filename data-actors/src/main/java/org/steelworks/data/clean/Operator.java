package org.steelworks.data.clean;

/** One step of a cleaning recipe, named as in Data-Juicer. Implementations are thread-safe, and their results depend only on the text. */
public sealed interface Operator permits Mapper, Filter, Deduplicator {
    /** The recipe's name of the operator, such as {@code clean_email_mapper}. */
    String name();

    /** Stops the processes that this operator has started. It starts them again if it is used later. */
    default void release() {}
}
