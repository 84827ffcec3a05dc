package org.steelworks.core.home;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.recipe.RecipeResource.Purpose;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Url;

/**
 * Decides whether a job may work in its folder. It must wait while the folder with its steps is missing, because it would
 * start anew. It must also wait while it would change files that another cluster owns. Blocks on the disk.
 *
 * @param hasSteps whether the journal knows of progress in the job's folder
 */
public record FolderCheck(
        FolderSite site, JobFolder job, JobHome home, long submittedMs, boolean hasSteps, Others others) {
    private static final Set<Purpose> WRITES_INTO_RUN =
            Set.of(Purpose.SCORED_MODEL, Purpose.VERIFIED_RUN, Purpose.HELD_CHECKPOINTS);

    /**
     * What matters about the cluster's other jobs.
     *
     * @param inheritedDirs the folders of the jobs that another copy of the cluster has accepted
     * @param needJobsFolder whether an unfinished job has steps in the folder of jobs
     * @param replicated whether other control nodes have copies of that folder
     */
    public record Others(Set<Path> inheritedDirs, boolean needJobsFolder, boolean replicated) {}

    /** Whether a reason is one of those that this class returns. */
    public static boolean isObstacle(Reason reason) {
        return reason.is(ReasonCode.FOLDER_MISSING) || reason.is(ReasonCode.FOLDER_SHARED);
    }

    /** Returns why the job cannot start, or an empty reason. It does not ask whether a mirror could help. */
    public Reason obstacle() throws IOException {
        Reason shared = sharedOutput();
        Reason missing = shared.isEmpty() ? missingFolder() : shared;
        if (!missing.isEmpty()) {
            return missing;
        }
        Path jobs = Path.of(home.base().jobs());
        if (!hasSteps) {
            // A new folder in the place of the missing one would hinder its return.
            boolean waits = others.needJobsFolder() && job.dir().startsWith(jobs) && ClusterHome.isVacant(jobs);
            return waits ? missing(jobs) : Reason.NONE;
        }
        // A standby's copy may lag, and its run then computes the steps again. So does a job that is submitted into a
        // folder without checkpoints.
        return job.kind().trains() && !others.replicated()
                ? site.lostCheckpoints(job, home.adopted() ? submittedMs : 0)
                        .map(this::missing)
                        .orElse(Reason.NONE)
                : Reason.NONE;
    }

    /** Like {@link #obstacle}, but a folder is not missing if the run is about to restore it from its mirror. */
    public Reason obstacleAtStart() throws IOException {
        updateFolder();
        Reason obstacle = obstacle();
        if (obstacle.is(ReasonCode.FOLDER_MISSING) && hasSteps) {
            for (S3Url mirror : job.mirrors()) {
                if (site.canRestoreFrom(mirror)) {
                    return Reason.NONE;
                }
            }
        }
        return obstacle;
    }

    /** Whether the start of the job may bring its folder back. */
    public boolean mayFetchFolder() throws IOException {
        return hasSteps && (others.replicated() || !job.mirrors().isEmpty());
    }

    /** Returns an empty reason unless the job's own folder has lost its steps. */
    public Reason missingFolder() {
        // Only the folders of training runs are copied to other control nodes in full.
        boolean needsFolder = hasSteps && (job.kind().trains() || !others.replicated());
        return needsFolder && !site.hasProgress(job) ? missing(job.dir()) : Reason.NONE;
    }

    private Reason missing(Path folder) {
        Reason reason = ReasonCode.FOLDER_MISSING.of(folder);
        return home.base().node() == null ? reason.withDetail(ReasonCode.FOLDER_ELSEWHERE.of()) : reason;
    }

    /** Returns an empty reason unless another cluster also owns the job's own folder. */
    public Reason sharedFolder() {
        return shared(job.dir(), isInherited());
    }

    private Reason sharedOutput() throws IOException {
        Reason own = sharedFolder();
        Optional<Path> original = site.home().original();
        if (!own.isEmpty() || original.isEmpty()) {
            return own;
        }
        List<Reason> found = new ArrayList<>(List.of(shared(job.dir().resolve("checkpoints"), isInherited())));
        for (RecipeResource.File file : job.files()) {
            if (file.purpose() == Purpose.OUTPUT) {
                found.add(shared(file.path(), isInherited()));
            } else if (WRITES_INTO_RUN.contains(file.purpose())) {
                runAround(file.path()).ifPresent(run -> found.add(shared(run, isInherited())));
            }
        }
        for (RecipeResource.S3Location location : job.resources(RecipeResource.S3Location.class)) {
            if (location.writes() && isInherited()) {
                found.add(sharedWith(original.get(), location.url()));
            }
        }
        return found.stream().filter(reason -> !reason.isEmpty()).findFirst().orElse(Reason.NONE);
    }

    /** Finds the run that a model belongs to, which is named as the run, as {@code RUN@STEP} or as a checkpoint. */
    private static Optional<Path> runAround(Path model) {
        return Stream.iterate(StepName.folderOf(model), Objects::nonNull, Path::getParent)
                .limit(3)
                .filter(RunInputCopies::hasStarted)
                .findFirst();
    }

    private boolean isInherited() {
        return !home.acceptedBy().equals(site.home().id());
    }

    private Reason shared(Path path, boolean inherited) {
        boolean isInInheritedDir =
                Stream.iterate(path, Objects::nonNull, Path::getParent).anyMatch(others.inheritedDirs()::contains);
        return site.home()
                .otherOwner(path, inherited || isInInheritedDir)
                .map(other -> sharedWith(other, path))
                .orElse(Reason.NONE);
    }

    private Reason sharedWith(Path other, Object place) {
        return ReasonCode.FOLDER_SHARED.of(place, other, site.home().copyFile());
    }

    /**
     * Throws if the job's folder is not this cluster's to delete, or if the files may be elsewhere.
     *
     * @param wasDeleted whether the folder was deleted with another job
     */
    public void requireDeletable(boolean wasDeleted) throws IOException {
        Reason shared = sharedFolder();
        if (!shared.isEmpty()) {
            throw new IOException(shared.english());
        } else if (hasSteps && !wasDeleted && !others.replicated() && ClusterHome.isVacant(job.dir())) {
            throw new IOException("its folder " + job.dir() + " is missing or empty, as after a move or while its disk"
                    + " is not mounted");
        }
    }

    /** Updates the paths in the job's folder after a move, and marks a folder outside the cluster's as this cluster's. */
    public void updateFolder() throws IOException {
        if (!sharedFolder().isEmpty()) {
            return;
        }
        if (!home.earlier().isEmpty()) {
            site.relocate(job.dir(), Relocation.ofFolder(home));
        }
        if (hasSteps && site.hasProgress(job)) {
            site.home().claim(job.dir());
        }
    }
}
