package org.steelworks.core.job;

/**
 * Whether a training run may go on without its folder: where another control node began it, the files are there, and the run
 * would begin anew in an empty folder.
 */
final class MissingFolderRule {
    private MissingFolderRule() {}

    /**
     * Why it may not, and what to do; empty where it may.
     *
     * @param folder that is missing
     * @param step last one that the journal knows of
     * @param sharedJournal whether other nodes may have had the run
     */
    static String refusal(String folder, long step, boolean sharedJournal) {
        return sharedJournal && step > 0
                ? "its folder " + folder
                        + " is not on the control node that resumes it. Keep runs on storage that all control nodes"
                        + " see under the same path (steel.jobs.dir), or turn on copies (steel.jobs.copies). Put the"
                        + " folder there, then resume the job"
                : "";
    }
}
