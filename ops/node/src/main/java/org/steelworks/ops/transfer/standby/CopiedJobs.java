package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.jobfiles.FolderDeletion;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.Witness;
import org.steelworks.ops.run.folder.FolderLock;

/**
 * Applies the journal's facts to this node's copies of the jobs' folders. The node's witness gets every fact that it lacks,
 * so this also happens after any absence. Blocks on the disk. Thread-safe.
 *
 * @param dir the jobs folder
 * @param facts the facts in that folder
 */
public record CopiedJobs(Path dir, String node, FactFolder facts) implements Witness.Listener {
    @Override
    public void onFact(Fact fact) throws IOException {
        if (!Fact.isOfAJob(fact.key())) {
            return;
        }
        JobRecord job = JobRecord.of(fact);
        if (!job.dir().startsWith(dir) || job.dir().equals(dir)) {
            return;
        }
        Optional<JobRecord.Result> result = job.resultInFolder();
        if (result.isPresent()) {
            new NewerCopy(job.id(), result.get().step(), result.get().node()).noteFor(job.dir());
        } else {
            NewerCopy.remove(job.dir());
        }
        // The node that deleted the job has already dealt with its own folder.
        if (deletesFolder(job) && !job.deletion().node().equals(node) && Files.exists(job.dir())) {
            try (FolderLock lock = FolderLock.acquireForCopy(job.dir(), FolderCopy.LOCK_WAIT_NS)) {
                FolderDeletion.deleteExcept(job.dir(), job.deletion().kept());
            }
        }
    }

    private boolean deletesFolder(JobRecord job) {
        return job.deletion() != null && job.deletion().files() && job.dir().equals(dir.resolve(job.id()));
    }

    /** Whether a folder belongs to a job that was deleted with its files. A node that was away may still offer it. */
    boolean isDeleted(String run) throws IOException {
        String job = Path.of(run).getName(0).toString();
        Optional<Fact> fact = JobRecord.isDeletion(facts.version(job)) ? facts.read(job) : Optional.empty();
        return fact.isPresent() && deletesFolder(JobRecord.of(fact.get()));
    }
}
