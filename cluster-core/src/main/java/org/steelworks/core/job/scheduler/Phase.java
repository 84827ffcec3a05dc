package org.steelworks.core.job.scheduler;

import org.steelworks.core.job.JobTable;

/** How far a scheduler has come since its start. It never returns to an earlier phase, even if its journal reopens. */
sealed interface Phase {
    /** The phase after the journal has been opened, with the table that it has replayed. */
    Phase opened(JobTable replayed);

    /** @throws IllegalStateException if the journal has never been opened */
    JobTable table();

    /** The journal has never been opened, so no job is known and no run exists. */
    record Opening() implements Phase {
        @Override
        public Phase opened(JobTable replayed) {
            return new Comparing(replayed);
        }

        @Override
        public JobTable table() {
            throw new IllegalStateException("the job journal has not been opened");
        }
    }

    /** The journal may have gone back, so requests wait until its first comparison with the witnesses has ended. */
    record Comparing(JobTable table) implements Phase {
        @Override
        public Phase opened(JobTable replayed) {
            return new Comparing(replayed);
        }
    }

    /** Requests are answered, and jobs run. */
    record Serving(JobTable table) implements Phase {
        @Override
        public Phase opened(JobTable replayed) {
            return new Serving(replayed);
        }
    }
}
