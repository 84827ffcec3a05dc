package org.steelworks.ops.run.files;

/** Other control nodes that keep copies of a run's files, as far as whoever writes these waits for them. Any thread. */
public interface Copies {
    /** Where nobody keeps any. */
    Copies NONE = new Copies() {
        @Override
        public long changed() {
            return 0;
        }

        @Override
        public boolean have(long change, boolean all) {
            return true;
        }
    };

    /** The files have changed: gives a number to what they are now. */
    long changed();

    /**
     * Whether those that keep up have the files as they were then; nobody waits for the others.
     *
     * @param all with checkpoints and whatever else lies in folders within the run's
     */
    boolean have(long change, boolean all);
}
