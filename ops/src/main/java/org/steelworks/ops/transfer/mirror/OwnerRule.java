package org.steelworks.ops.transfer.mirror;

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
            // A partitioned coordinator may claim the mirror after its successor did. The higher fencing token then
            // reclaims it.
            return !hasClaimed || currentWriter.fence() < self.fence() ? Decision.CLAIM : Decision.REFUSE;
        }
        boolean mirrorIsEmpty = index.files().isEmpty();
        boolean upToDate = sameRun ? ledgerBytes >= index.ledgerBytes() : mark.isRestoredFrom(index);
        return !hasClaimed && (upToDate || mirrorIsEmpty) ? Decision.CLAIM_IF_IDLE : Decision.REFUSE;
    }

    /** The text of a {@link MirrorConflict}, which follows the mirror's URL. */
    static String conflictMessage(MirrorIndex index) {
        return "belongs to the run in " + index.writer().location() + ", which has mirrored "
                + (index.newestStep() == 0 ? "no checkpoint yet" : "step " + index.newestStep())
                + ". Two runs cannot share a mirror: give this run another one, or continue that run in an empty folder"
                + " with steel train RECIPE --dir EMPTY --resume";
    }
}
