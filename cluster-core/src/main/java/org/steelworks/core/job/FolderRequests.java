package org.steelworks.core.job;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.core.jobfiles.FolderDeletion;
import org.steelworks.core.jobfiles.FolderSizes;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.spec.RunKind;

/** Answers the requests that walk the folders of jobs. The walks run on their own threads, outside the scheduler's actor. */
final class FolderRequests {
    private static final int MAX_WALKS = 16;

    private final Path jobsDir;
    private final FolderDeletion.AddedData addedData;
    private final ActorRef<JobScheduler.Command> scheduler;
    private final Semaphore walks = new Semaphore(MAX_WALKS);
    private final Set<String> deleting = ConcurrentHashMap.newKeySet();

    FolderRequests(Path jobsDir, FolderDeletion.AddedData addedData, ActorRef<JobScheduler.Command> scheduler) {
        this.jobsDir = jobsDir;
        this.addedData = addedData;
        this.scheduler = scheduler;
    }

    /** Refuses a change of a job that names a folder which is being deleted. */
    Optional<JobAnswer> conflict(Job job) {
        return conflict(
                dir -> Path.of(job.dir()).startsWith(dir) || job.recipe().contains(dir));
    }

    /** Refuses data from a folder which is being deleted. */
    Optional<JobAnswer> conflict(JobScheduler.AddData add) {
        return conflict(dir -> add.paths().stream().anyMatch(path -> (path + "/").startsWith(dir + "/")));
    }

    private Optional<JobAnswer> conflict(Predicate<String> needsFolder) {
        return deleting.stream()
                .filter(needsFolder)
                .findAny()
                .map(dir -> new JobAnswer.Refused(
                        JobAnswer.Cause.UNAVAILABLE, "the files in " + dir + " are being deleted", "Try again later"));
    }

    /** Deletes the files before the job, so that an interrupted deletion can be repeated. */
    void delete(JobTable table, JobScheduler.Delete request) {
        Job job = table.find(request.job());
        if (!job.ownsFolder()
                && !Path.of(job.dir()).equals(jobsDir.resolve(job.id().value()))) {
            request.replyTo()
                    .tell(new JobAnswer.Refused(
                            JobAnswer.Cause.FOLDER_IN_USE,
                            job.dir() + " may hold files from before job " + job.id(),
                            "Delete the job without its files, and then the folder by hand"));
            return;
        }
        List<JobFolder> others = table.all().stream()
                .filter(other -> !other.id().equals(job.id()))
                .map(FolderRequests::folder)
                .toList();
        if (!reserveWalk(request.replyTo())) {
            return;
        }
        deleting.add(job.dir());
        Daemons.start("steel-delete", () -> {
            JobAnswer refusal = null;
            try {
                new FolderDeletion(folder(job), others, jobsDir, addedData).run();
            } catch (IOException | RuntimeException e) {
                refusal = new JobAnswer.Refused(
                        JobAnswer.Cause.FOLDER_IN_USE,
                        "the files of job " + job.id() + " cannot be deleted: " + Futures.message(e),
                        "Resolve that and try again, or delete the job without its files");
            } finally {
                deleting.remove(job.dir());
                walks.release();
            }
            if (refusal == null) {
                scheduler.tell(new JobScheduler.FilesDeleted(job.id(), request.replyTo()));
            } else {
                request.replyTo().tell(refusal);
            }
        });
    }

    private static JobFolder folder(Job job) {
        return new JobFolder(
                job.id(),
                Path.of(job.dir()),
                job.recipe(),
                RunKind.ofJob(job.kind()),
                job.state().ended(),
                job.state() == JobState.SUCCEEDED);
    }

    void answerUsage(JobTable table, JobScheduler.GetUsage request, long nowMs) {
        Map<String, Double> hours = table.workerHours().hoursByOwner(request.fromMs(), Math.min(nowMs, request.toMs()));
        Map<String, String> owners = table.ownersByFolder();
        if (reserveWalk(request.replyTo())) {
            Daemons.start("steel-usage", () -> {
                try {
                    request.replyTo().tell(new JobAnswer.Usage(hours, FolderSizes.bytesByOwner(owners)));
                } catch (IOException e) {
                    request.replyTo()
                            .tell(new JobAnswer.Refused(
                                    JobAnswer.Cause.UNAVAILABLE,
                                    "a job's folder cannot be measured: " + e,
                                    "Let the control node read it, and try again"));
                } finally {
                    walks.release();
                }
            });
        }
    }

    private boolean reserveWalk(ActorRef<JobAnswer> replyTo) {
        boolean reserved = walks.tryAcquire();
        if (!reserved) {
            replyTo.tell(new JobAnswer.Refused(
                    JobAnswer.Cause.UNAVAILABLE,
                    MAX_WALKS + " requests are already deleting or measuring folders",
                    "Try again later"));
        }
        return reserved;
    }
}
