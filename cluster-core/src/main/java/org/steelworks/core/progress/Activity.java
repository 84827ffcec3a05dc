package org.steelworks.core.progress;

/** What a worker is doing, as its heartbeats report it. */
public enum Activity {
    /** Nothing runs on the device. The worker may be waiting for other workers. */
    IDLE("waiting for other workers"),
    /** Nothing runs on the device because the tokens of the step have not arrived. */
    WAITING_FOR_DATA("waiting for data"),
    /** The worker cannot continue until its part of a checkpoint is written. It watches that write itself. */
    SAVING("writing a checkpoint"),
    LOADING("loading weights"),
    /** Forward and backward passes, including rollouts and the reference model's pass. */
    COMPUTING("computing gradients"),
    VALIDATING("validating"),
    /** Gradient reduction, the optimizer update, or a digest of the weights. */
    UPDATING("updating weights");

    private final String text;

    Activity(String text) {
        this.text = text;
    }

    /** Whether an operation runs on the device thread and has to advance the progress counter. */
    public boolean onDevice() {
        return this != IDLE && this != WAITING_FOR_DATA && this != SAVING;
    }

    /** Whether other workers have a reason to wait for this one. */
    public boolean isWork() {
        return onDevice() || this == SAVING;
    }

    /** For people, such as {@code computing gradients}. */
    public String text() {
        return text;
    }
}
