package org.steelworks.data.read.unit;

/**
 * The statistics of one operator.
 *
 * @param in the number of input documents
 * @param out the number of documents kept
 * @param changed the number of documents whose text changed
 * @param nanos the time spent, summed over threads
 */
public record OperatorTally(String name, long in, long out, long changed, long nanos) {
    OperatorTally plus(OperatorTally other) {
        if (!name.equals(other.name)) {
            throw new IllegalArgumentException("counts of " + name + " and " + other.name + " cannot be added");
        }
        return new OperatorTally(name, in + other.in, out + other.out, changed + other.changed, nanos + other.nanos);
    }
}
