package org.steelworks.core.device;

/** What audits and findings say about a device's work. */
sealed interface Standing {
    /** Nothing speaks for or against the work. */
    record Unchecked() implements Standing {}

    /** A clean audit covers the work. */
    record Audited() implements Standing {}

    /** The work is doubtful, but no finding blames its device. An audit disputed it, or a rollback set it aside. */
    record Suspect() implements Standing {}

    /** The work is doubtful, because {@code job} found its device faulty. */
    record Faulty(String job) implements Standing {}

    default Trust.State state() {
        if (this instanceof Unchecked) {
            return Trust.State.UNCHECKED;
        }
        return this instanceof Audited ? Trust.State.AUDITED : Trust.State.DOUBTFUL;
    }
}
