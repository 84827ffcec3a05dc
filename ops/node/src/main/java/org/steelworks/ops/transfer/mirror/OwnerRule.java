package org.steelworks.ops.transfer.mirror;

import org.steelworks.core.job.JobOwner;
import org.steelworks.ops.transfer.mirror.MirrorIndex.Writer;

/** Decides whether a run may write to a mirror that has an index. */
final class OwnerRule {
    enum Decision {
        /** This launch of the run already owns the mirror. */
        WRITE,
        /** The run was restarted, or another control node has taken it over. */
        CLAIM,
        /** The run was restored, moved or copied, so the source run may still be training. */
        CLAIM_IF_IDLE,
        REFUSE
    }

    private OwnerRule() {}

    /**
     * @param hasClaimed whether {@code self} has owned the mirror before
     * @param ledgerBytes the length of the local ledger
     */
    static Decision decide(
            MirrorIndex index, Writer self, MirrorOwnerMarker mark, boolean hasClaimed, long ledgerBytes) {
        Writer currentWriter = index.writer();
        if (currentWriter.equals(self)) {
            return Decision.WRITE;
        }
        boolean sameRun = currentWriter.owner().equals(self.owner());
        if (sameRun && currentWriter.dir().equals(self.dir())) {
            if (self.isCloneOf(currentWriter)) {
                return hasClaimed ? Decision.REFUSE : Decision.CLAIM_IF_IDLE;
            }
            // A partitioned coordinator may claim the mirror after its successor did. The higher fencing token then
            // reclaims it.
            return !hasClaimed || currentWriter.fence() < self.fence() ? Decision.CLAIM : Decision.REFUSE;
        }
        boolean mirrorIsEmpty = index.files().isEmpty();
        boolean upToDate = sameRun ? ledgerBytes >= index.ledgerBytes() : mark.isRestoredFrom(index);
        return !hasClaimed && (upToDate || mirrorIsEmpty) ? Decision.CLAIM_IF_IDLE : Decision.REFUSE;
    }

    /**
     * Whether a run's token may write to the mirror. Other tokens may only restore from it.
     *
     * @param submitter null for a local command
     */
    static boolean mayWrite(MirrorIndex index, JobOwner submitter, MirrorOwnerMarker mark) {
        if (!JobOwner.isConfined(submitter) || index.token() == null) {
            return true;
        }
        if (index.tokenId() != null) {
            return index.tokenId().equals(submitter.token());
        }
        // A name proves nothing by itself. A local command may also have made the first upload of a job's folder.
        return (index.token().isEmpty() || index.token().equals(submitter.name()))
                && index.writer().owner().equals(mark.owner());
    }

    /** The text of the {@link MirrorConflict} of a token that may not write. */
    static String foreignMessage(MirrorIndex index) {
        return "belongs to "
                + (index.token().isEmpty()
                        ? "a local command"
                        : "the token '" + index.token().replaceAll("\\p{Cc}", "?") + "'")
                + ", and only its owner or an administrator may take it over: give this run another mirror";
    }

    /** The text of a {@link MirrorConflict}, which follows the mirror's URL. */
    static String conflictMessage(MirrorIndex index) {
        return "belongs to the run in " + index.writer().location() + ", which has mirrored "
                + (index.newestStep() == 0 ? "no checkpoint yet" : "step " + index.newestStep())
                + ". Two runs cannot share a mirror: give this run another one, or continue that run in an empty folder"
                + " with steel train RECIPE --dir EMPTY --resume";
    }
}
