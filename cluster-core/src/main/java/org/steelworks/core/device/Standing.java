package org.steelworks.core.device;

/** What audits and findings say about a device's work. */
sealed interface Standing {
    /** Nothing speaks for or against the work. */
    record Unchecked() implements Standing {}

    /** A clean audit covers the work. */
    record Audited() implements Standing {}

    /**
     * {@code job} found the device faulty, but only after it had passed an audit that followed the work. The work is not
     * doubtful, and no audit can vouch for it any more.
     */
    record Revoked(String job) implements Standing {}

    /** The work is doubtful, but no finding blames its device. An audit disputed it, or a rollback set it aside. */
    record Suspect() implements Standing {}

    /** The work is doubtful, because {@code job} found its device faulty. */
    record Faulty(String job) implements Standing {}

    /** The job whose finding concerns the work, or empty. */
    default String job() {
        return "";
    }

    default Trust.State state() {
        if (this instanceof Unchecked || this instanceof Revoked) {
            return Trust.State.UNCHECKED;
        }
        return this instanceof Audited ? Trust.State.AUDITED : Trust.State.DOUBTFUL;
    }
}
