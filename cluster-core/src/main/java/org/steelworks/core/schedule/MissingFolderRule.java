package org.steelworks.core.schedule;

/**
 * Decides whether a training run may resume although its folder is missing. If another control node started the run,
 * the files are on that node, and the run would restart from scratch in an empty folder.
 */
public final class MissingFolderRule {
    private MissingFolderRule() {}

    /**
     * Returns why the run cannot resume and how to fix it, or an empty string if it can.
     *
     * @param folder the missing folder
     * @param step the last step in the journal
     * @param sharedJournal whether the run may have been on another node
     */
    public static String refusal(String folder, long step, boolean sharedJournal) {
        return sharedJournal && step > 0
                ? "its folder " + folder
                        + " is not on the control node that resumes it. Keep runs on storage that all control nodes"
                        + " see under the same path (steel.jobs.dir), or turn on copies (steel.jobs.copies). Put the"
                        + " folder there, then resume the job"
                : "";
    }
}
