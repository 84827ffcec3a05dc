package org.steelworks.core.generation;

/**
 * The state from which a generation starts.
 *
 * @param step the last decided step T; the generation computes T + 1 next
 * @param appliedSteps AdamW's step count after T
 * @param source the source of buckets that no member holds at T
 * @param checkpoint the checkpoint's name within each member's checkpoint folder; empty unless {@code source} is
 *     CHECKPOINT
 */
public record Base(long step, long appliedSteps, Source source, String checkpoint) {
    /** Keeps only the checkpoint's name. Older builds send a full path, which is invalid on other machines. */
    public Base {
        checkpoint = checkpoint.substring(checkpoint.lastIndexOf('/') + 1);
    }

    /** Origins of state. */
    public enum Source {
        /** The members' memory. Some member holds each bucket at step T. */
        MEMBERS,
        /** A published checkpoint of step T. */
        CHECKPOINT,
        /** The recipe's initial weights; T is 0. */
        INITIAL
    }

    public static Base initial() {
        return new Base(0, 0, Source.INITIAL, "");
    }

    public static Base checkpoint(long step, long appliedSteps, String folder) {
        return new Base(step, appliedSteps, Source.CHECKPOINT, folder);
    }
}
