package org.steelworks.ops.run.files;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.run.RunStorage;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Ends a run's chapter and begins the next one from a checkpoint. Later checkpoints are set aside before the ledger
 * records the new chapter. Confined to the {@link RunIoThread}.
 */
record RunChapters(
        RunFolder folder,
        RecordFiles files,
        StepCommits commits,
        RunCheckpoints checkpoints,
        ShardIntegrityTracker shardIntegrity,
        AuditFile audits) {

    /** See {@link RunStorage#beginChapter}. */
    Chapter beginNext(Chapter current, Fingerprint fingerprint) throws IOException {
        end();
        long step = checkpoints.newestValidStep(Long.MAX_VALUE, true);
        checkpoints.setAsideAfter(step);
        return begin(current.next(step, fingerprint));
    }

    /**
     * See {@link RunStorage#rollBack}.
     *
     * @param replayed the chapter of a replay, which begins no chapter and fails instead
     */
    Chapter rollBack(Chapter current, long trustedStep, String reason, Optional<Chapter> replayed) throws IOException {
        end();
        audits.write();
        if (replayed.isPresent()) {
            checkpoints.setAsideAfter(Math.max(trustedStep, replayed.get().step()));
            throw new IOException("the replay starts again from a checkpoint: " + reason);
        }
        long maxStep = Math.max(trustedStep, folder.retention().forkStep());
        List<String> quarantined = new ArrayList<>(checkpoints.setAsideAfter(maxStep));
        long step = checkpoints.newestValidStep(maxStep, false);
        quarantined.addAll(0, checkpoints.setAsideAfter(step));
        String fullReason = quarantined.isEmpty() ? reason : reason + "; set aside: " + String.join(", ", quarantined);
        return begin(new Chapter(current.number() + 1, step, current.fingerprint(), fullReason));
    }

    private void end() throws IOException {
        files.requireOwner();
        checkpoints.setAsideSuspects();
        commits.endChapter();
    }

    private Chapter begin(Chapter next) throws IOException {
        files.beginChapter(next);
        shardIntegrity.onChapterStarted(next.step());
        checkpoints.enter(next);
        return next;
    }
}
