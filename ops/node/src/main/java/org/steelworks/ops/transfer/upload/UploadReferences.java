package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.transfer.upload.UploadRefused.Reason;

/**
 * Finds the jobs that still need uploads. A job needs an upload if it has not succeeded and references the upload in
 * its recipe or added data. The result is based on the job journal, so it is valid across restarts. Methods block.
 */
public record UploadReferences(ActorSystem<?> system, ActorRef<JobScheduler.Command> scheduler, int pageSize) {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(10);
    private static final int PAGE_SIZE = 200;

    public UploadReferences(ActorSystem<?> system, ActorRef<JobScheduler.Command> scheduler) {
        this(system, scheduler, PAGE_SIZE);
    }

    /**
     * Returns the jobs that need each upload.
     *
     * @throws IOException if the result would be incomplete
     */
    public Map<UploadId, List<JobId>> find() throws IOException {
        Map<UploadId, List<JobId>> jobsByUpload = new HashMap<>();
        Optional<JobId> next = Optional.empty();
        do {
            JobId after = next.orElse(null);
            JobAnswer answer = ask(replyTo -> new JobScheduler.ListJobs(after, pageSize, replyTo));
            if (!(answer instanceof JobAnswer.Listed page)) {
                throw unavailable();
            }
            for (JobView job : page.jobs()) {
                Set<UploadId> needed =
                        job.state() == JobState.SUCCEEDED ? initialWeightUploads(job) : referencedBy(job);
                needed.forEach(upload -> jobsByUpload
                        .computeIfAbsent(upload, first -> new ArrayList<>())
                        .add(job.id()));
            }
            next = Optional.ofNullable(page.next()).map(JobId::new);
        } while (next.isPresent());
        return jobsByUpload;
    }

    /** A finished run of an earlier release has no copy of its starting weights, so it still needs their upload. */
    private static Set<UploadId> initialWeightUploads(JobView job) throws IOException {
        Path run = Path.of(job.dir());
        if (!job.trains() || Files.exists(run.resolve(RunInputCopies.INITIAL_MODEL_FOLDER))) {
            return Set.of();
        }
        return UploadId.findAll(FolderRecipe.recorded(run)
                .lines()
                .filter(line -> line.startsWith("  init: "))
                .findFirst()
                .orElse(""));
    }

    private Set<UploadId> referencedBy(JobView job) throws IOException {
        Set<UploadId> referenced = new HashSet<>();
        JobAnswer answer = ask(replyTo -> new JobScheduler.GetRecipe(job.id(), replyTo));
        if (answer instanceof JobAnswer.RecipeText recipe) {
            referenced.addAll(UploadId.findAll(recipe.text()));
        } else if (!(answer instanceof JobAnswer.Refused refused && refused.cause() == JobAnswer.Cause.NOT_FOUND)) {
            throw unavailable();
        }
        Path added = Path.of(job.dir(), RunDataFile.FILE);
        if (Files.isRegularFile(added)) {
            referenced.addAll(UploadId.findAll(new String(Files.readAllBytes(added), StandardCharsets.UTF_8)));
        }
        return referenced;
    }

    private JobAnswer ask(Function<ActorRef<JobAnswer>, JobScheduler.Command> requestFactory) throws UploadRefused {
        try {
            return AskPattern.<JobScheduler.Command, JobAnswer>ask(
                            scheduler, requestFactory::apply, ASK_TIMEOUT, system.scheduler())
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException e) {
            throw unavailable();
        }
    }

    private static UploadRefused unavailable() {
        return new UploadRefused(
                Reason.UNAVAILABLE, "the job scheduler cannot say now which jobs need uploads", "Try again later");
    }
}
