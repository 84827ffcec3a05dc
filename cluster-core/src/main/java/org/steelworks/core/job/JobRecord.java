package org.steelworks.core.job;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.Trust;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.halving.Contests;
import org.steelworks.core.home.EarlierHomes;
import org.steelworks.core.home.HomePaths;
import org.steelworks.core.home.Relocation;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.schedule.WorkerHours;
import org.steelworks.core.witness.Fact;

/**
 * Everything that the journal knows of one job, as snapshots and witnesses store it. Fields of this record and of
 * {@link Job} may only be added.
 *
 * @param version see {@link Fact#version}
 * @param live null if the job was deleted
 * @param deletion null unless the job was deleted
 * @param usage null if the job never had workers
 */
public record JobRecord(String id, long version, Live live, Deletion deletion, WorkerHours.Account usage) {
    /** The version of a deleted job is at least this, so that no other copy brings the job back. */
    static final long DELETED = 1L << 60;

    /** Each field except {@code job} may be null. */
    public record Live(
            Job job,
            String clientKey,
            String requestDigest,
            JobEvent.Regrouped generation,
            Integer unfinishedStarts,
            Trust trust,
            DeviceKind chosenKind,
            DeviceKind ownKind,
            boolean repair,
            RunningTime time,
            Result result,
            Contender contender) {}

    /**
     * What remains of a deleted job.
     *
     * @param node the control node that deleted it
     * @param kept see {@link JobEvent.Deleted}
     * @param halving null unless the job was in a sweep with halving
     */
    public record Deletion(
            long submittedMs,
            String dir,
            String owner,
            boolean files,
            String node,
            List<String> kept,
            Contests.Entry halving) {
        public Deletion {
            kept = kept == null ? List.of() : List.copyOf(kept);
        }

        Deletion in(String folder) {
            return new Deletion(submittedMs, folder, owner, files, node, kept, halving);
        }
    }

    /** The checkpoint with which a job's last run ended, and the control node that saved it. */
    public record Result(long step, String node) {}

    public static JobRecord of(Fact fact) throws JsonProcessingException {
        return fact.read(JobRecord.class);
    }

    /** Whether a fact of this version is that of a deleted job. */
    public static boolean isDeletion(long version) {
        return version >= DELETED;
    }

    /** Tells two jobs with one id apart. */
    public long submittedMs() {
        return live == null ? deletion.submittedMs() : live.job().submittedMs();
    }

    public Path dir() {
        return Path.of(live == null ? deletion.dir() : live.job().dir());
    }

    /**
     * Returns the job's folder in a cluster that is now at {@code present}. Unlike {@link #dir}, this also holds if the
     * cluster has not been started since it was moved or copied. Blocks on the disk.
     */
    public Path dirIn(HomePaths present) {
        if (live == null) {
            Path here = Path.of(present.jobs(), id);
            return dir().endsWith(id) && Files.exists(here) ? here : dir();
        }
        Job job = live.job();
        List<HomePaths> earlier = job.home() == null
                ? EarlierHomes.infer(List.of(job.folder()), present)
                : List.of(job.home().base());
        return Path.of(Relocation.ofRecord(earlier, present).path(job.dir()));
    }

    /** Like {@link #dirIn}, with what else describes the folder. Empty if the job was deleted. */
    public Optional<JobFolder> folderIn(HomePaths present) {
        return Optional.ofNullable(live)
                .map(Live::job)
                .map(Job::folder)
                .map(at -> new JobFolder(at.job(), dirIn(present), at.recipe(), at.kind(), at.ended(), at.succeeded()));
    }

    /** Whether the job has a step or a result, so that its folder must exist. */
    public boolean hasWorked() {
        return live != null && (live.job().step() > 0 || live.job().state() == JobState.SUCCEEDED);
    }

    /** Returns empty while the job has a run, and if its folder is not meant to have the checkpoint. */
    public Optional<Result> resultInFolder() {
        if (live == null || live.result() == null) {
            return Optional.empty();
        }
        try {
            String elsewhere = RecipeReader.yamlValuesByKey(live.job().recipe(), RecipeSource.RECIPE_FILE, dir())
                    .getOrDefault("checkpoint.dir", "null");
            return elsewhere.equals("null") ? Optional.of(live.result()) : Optional.empty();
        } catch (RecipeException e) {
            // The job reports the invalid recipe when it is resumed.
            return Optional.empty();
        }
    }
}
