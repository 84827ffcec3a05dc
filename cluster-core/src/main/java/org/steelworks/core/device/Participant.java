package org.steelworks.core.device;

/** Who took part in some steps, and how the cluster's record of devices knows its device. */
public sealed interface Participant {
    /** The name for messages. */
    String worker();

    /** The name under which findings and audits list the device; see {@link Finding#device}. */
    default String device() {
        return worker();
    }

    /** The name of the hardware. It differs from {@link #device} only for a GPU that several workers share. */
    default String card() {
        return device();
    }

    /** If the device is not known, the work may have been done on any device that the worker has had. */
    default boolean hasKnownDevice() {
        return this instanceof OwnGpu || this instanceof SharedGpu || this instanceof NamedDevice;
    }

    /** A worker that is alone on a GPU, whose UUID is {@code device}. */
    record OwnGpu(String worker, String device) implements Participant {}

    /** A worker that shares the GPU whose UUID is {@code card}. Findings and audits list it under its own name. */
    record SharedGpu(String worker, String card) implements Participant {}

    /** A worker whose name identifies its device: a CPU, or a GPU whose UUID is not known. */
    record NamedDevice(String worker) implements Participant {}

    /** A worker that has not said which GPU it has, or that a file names without its device. */
    record UnknownDevice(String worker) implements Participant {}

    /** The workers of steps for which no file has a record. No finding doubts them, and no audit vouches for them. */
    record UnknownWorkers() implements Participant {
        @Override
        public String worker() {
            return "";
        }
    }
}
