package org.steelworks.core.device;

/** When a device took part in a run. Times are epoch milliseconds on the control node. */
sealed interface TimeRange {
    long sinceMs();

    long untilMs();

    /** The device trains, so its work lasts beyond every audit. */
    record Ongoing(long sinceMs) implements TimeRange {
        @Override
        public long untilMs() {
            return Long.MAX_VALUE;
        }
    }

    record Ended(long sinceMs, long untilMs) implements TimeRange {}

    /** The work counts as older than every audit. Only a device that has never passed one can cast doubt on it. */
    record Undated() implements TimeRange {
        @Override
        public long sinceMs() {
            return 0;
        }

        @Override
        public long untilMs() {
            return 0;
        }
    }

    /** Ends an ongoing range, and leaves any other as it is. */
    default TimeRange endedAt(long nowMs) {
        return this instanceof Ongoing ? new Ended(sinceMs(), nowMs) : this;
    }

    /** Moves the start back to {@code startMs}, unless it is earlier. */
    default TimeRange backdatedTo(long startMs) {
        if (sinceMs() <= startMs) {
            return this;
        }
        return this instanceof Ongoing ? new Ongoing(startMs) : new Ended(startMs, untilMs());
    }
}
