package org.steelworks.core.job.request;

import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunKind;

/** Decides whether a submission creates a job, duplicates an earlier one, or is rejected. */
@NullUnmarked
public final class SubmitRule {
    private static final int MAX_NAME_LENGTH = 200;
    private static final int MAX_KEY_LENGTH = 200;

    private SubmitRule() {}

    public sealed interface Outcome {}

    /** A new job, with its event ready to be journalled. */
    public record New(JobEvent.Submitted event) implements Outcome {}

    /** A duplicate of an earlier submission. */
    public record Duplicate(JobId job) implements Outcome {}

    public record Refuse(JobAnswer.Refused answer) implements Outcome {}

    /**
     * Runs the checks that do not need the parsed recipe. Returns null if the submission is neither a duplicate nor
     * rejected.
     */
    public static Outcome precheck(JobTable table, JobScheduler.Submit submit, JobSettings settings) {
        JobTable.Submission earlier = table.submission(submit.clientKey());
        if (earlier != null) {
            return earlier.requestDigest().equals(digest(submit))
                    ? new Duplicate(earlier.job())
                    : refuse(
                            Cause.KEY_REUSED,
                            "the key '" + submit.clientKey() + "' was used for another request, job " + earlier.job(),
                            "Use a new key for a new request");
        }
        if (submit.clientKey() != null
                && (submit.clientKey().isBlank() || submit.clientKey().length() > MAX_KEY_LENGTH)) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    "the key is blank or too long",
                    "Use 1 to " + MAX_KEY_LENGTH + " characters");
        }
        if (submit.name() != null && submit.name().length() > MAX_NAME_LENGTH) {
            return refuse(
                    Cause.INVALID_ARGUMENT, "the name is too long", "Use at most " + MAX_NAME_LENGTH + " characters");
        }
        int queued = table.inState(JobState.QUEUED).size();
        if (queued + jobCount(submit) > settings.maxQueued()) {
            return refuse(
                    Cause.QUEUE_FULL,
                    queued + " jobs are already queued",
                    "Try again later, or raise steel.jobs.max-queued");
        }
        return submit.group() == null ? null : checkGroup(table, submit);
    }

    private static int jobCount(JobScheduler.Submit submit) {
        return Math.max(1, submit.trialJobs());
    }

    /** A group has one owner, so that a command for the group never reaches another owner's jobs. */
    private static Refuse checkGroup(JobTable table, JobScheduler.Submit submit) {
        if (submit.group().isBlank() || submit.group().length() > MAX_NAME_LENGTH) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    "the group's name is blank or too long",
                    "Use 1 to " + MAX_NAME_LENGTH + " characters");
        }
        return table.all().stream()
                .filter(job -> submit.group().equals(job.group())
                        && !(submit.owner() == null
                                ? job.owner() == null
                                : submit.owner().isSameToken(job.owner())))
                .findFirst()
                .map(job -> refuse(
                        Cause.INVALID_ARGUMENT,
                        "the group '" + job.group() + "' belongs to the token '" + job.ownerName() + "'",
                        "Choose another name"))
                .orElse(null);
    }

    /**
     * Whether a submission is equivalent to this job. Its digest may still differ if it came through another control
     * node, because the digest includes that node's base folder for relative paths.
     */
    public static boolean isDuplicateOf(
            Job job, JobScheduler.Submit submit, String resolvedYaml, JobSettings settings) {
        String dir = submit.dir() == null
                ? settings.dir().resolve(job.id().value()).normalize().toString()
                : submit.dir();
        return job.recipe().equals(resolvedYaml)
                && job.dir().equals(dir)
                && job.name().equals(name(submit, job.id()))
                && Objects.equals(job.group(), submit.group())
                && job.priority() == submit.priority();
    }

    private static String name(JobScheduler.Submit submit, JobId id) {
        return submit.name() == null || submit.name().isBlank() ? id.value() : submit.name();
    }

    /**
     * Decides on a submission whose recipe is valid.
     *
     * @param exists whether a path exists. A journal from a backup does not know the later jobs, whose folders remain
     */
    public static Outcome decide(
            JobTable table,
            JobScheduler.Submit submit,
            Recipe recipe,
            JobSettings settings,
            Predicate<Path> exists,
            long fence,
            long nowMs) {
        RunKind kind = recipe.spec().kind();
        JobId id = table.nextId(kind.key(), next -> exists.test(settings.dir().resolve(next.value())));
        Path dir;
        try {
            dir = submit.dir() == null ? settings.dir().resolve(id.value()) : Path.of(submit.dir());
        } catch (InvalidPathException e) {
            return refuse(
                    Cause.INVALID_ARGUMENT, "dir is not a valid path: " + e.getMessage(), "Give an absolute path");
        }
        if (!dir.isAbsolute()) {
            return refuse(Cause.INVALID_ARGUMENT, "dir '" + dir + "' is relative", "Give an absolute path");
        }
        String folder = dir.normalize().toString();
        Job conflictingJob = table.findUnfinishedByFolder(folder);
        if (conflictingJob != null) {
            return refuse(
                    Cause.FOLDER_IN_USE,
                    "job " + conflictingJob.id() + " (" + conflictingJob.state() + ") is already using " + folder,
                    "Choose another folder, or stop that job");
        }
        Refuse pointRefusal = submit.halving() == null ? null : checkPoint(table, submit, recipe);
        if (pointRefusal != null) {
            return pointRefusal;
        }
        boolean trains = kind.trains();
        Refuse quotaRefusal = checkQuota(table, submit.owner(), requiredWorkers(recipe), jobCount(submit));
        if (quotaRefusal != null) {
            return quotaRefusal;
        }
        return new New(new JobEvent.Submitted(
                fence,
                nowMs,
                id.value(),
                submit.clientKey(),
                digest(submit),
                name(submit, id),
                kind.key(),
                recipe.resolvedYaml(),
                folder,
                submit.priority(),
                trains ? recipe.training().train().steps() : 0,
                trains ? recipe.spec().cluster().minWorkers() : 0,
                trains ? recipe.spec().cluster().maxWorkers() : 0,
                submit.owner(),
                submit.inputs(),
                submit.group(),
                false,
                true,
                arithmetic(table, dir.normalize())));
    }

    private static Refuse checkPoint(JobTable table, JobScheduler.Submit submit, Recipe recipe) {
        SweepPoint point = submit.halving();
        if (submit.group() == null || point.problem().isPresent()) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    "halving is invalid: " + point.problem().orElse("the job has no group"),
                    "Correct the request");
        } else if (!recipe.spec().kind().trains() || !recipe.training().validates()) {
            return refuse(
                    Cause.INVALID_RECIPE,
                    "halving ranks training runs by their validation, and this job has none",
                    "Set data.validation in a training recipe, and keep train.validate_every above 0");
        }
        return table.contests().points(submit.group(), point.sweep()).stream().allMatch(point::fitsBeside)
                ? null
                : refuse(
                        Cause.INVALID_ARGUMENT,
                        "the sweep '" + point.sweep() + "' already has this point, or has another grid or factor",
                        "Use a new key for a new sweep");
    }

    /** A stage runs in a subfolder of its pipeline, and takes the version with which the pipeline was accepted. */
    private static Arithmetic arithmetic(JobTable table, Path dir) {
        Job outer = dir.getParent() == null
                ? null
                : table.findUnfinishedByFolder(dir.getParent().toString());
        return outer != null && outer.hasStages() ? outer.arithmetic() : Arithmetic.NEWEST;
    }

    /** Returns the minimum number of workers for a recipe, or for its most demanding stage. */
    private static int requiredWorkers(Recipe recipe) {
        return recipe.spec().kind().trains()
                ? recipe.spec().cluster().minWorkers()
                : recipe.stages().stream()
                        .mapToInt(SubmitRule::requiredWorkers)
                        .max()
                        .orElse(0);
    }

    /** Returns a refusal if the job exceeds the worker or job quota of the owner's token, otherwise null. */
    static Refuse checkQuota(JobTable table, JobOwner owner, int minWorkers, int newJobs) {
        if (owner == null) {
            return null;
        }
        if (owner.workers() > 0 && minWorkers > owner.workers()) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    "the job needs " + minWorkers + " workers, and the token '" + owner.name() + "' may have "
                            + owner.workers() + " at once",
                    "Lower cluster.workers.min, or ask an administrator for another token");
        }
        List<String> activeJobs = table.all().stream()
                .filter(job -> !job.state().ended() && job.owner() != null)
                .filter(job -> job.owner().jobs() > 0 && job.owner().name().equals(owner.name()))
                .map(job -> job.id().value())
                .toList();
        if (newJobs > 1 && owner.jobs() > 0 && activeJobs.size() + newJobs > owner.jobs()) {
            return refuse(
                    Cause.INVALID_ARGUMENT,
                    newJobs + " more jobs exceed the limit of the token '" + owner.name() + "', which may have "
                            + owner.jobs() + " at once and has " + activeJobs.size(),
                    "Submit fewer, or ask an administrator for another token");
        }
        return owner.jobs() == 0 || activeJobs.size() < owner.jobs()
                ? null
                : refuse(
                        Cause.QUEUE_FULL,
                        "the token '" + owner.name() + "' may have " + owner.jobs()
                                + (owner.jobs() == 1 ? " job" : " jobs")
                                + " at once, and has "
                                + String.join(", ", activeJobs.subList(0, Math.min(activeJobs.size(), 5)))
                                + (activeJobs.size() > 5 ? " and others" : ""),
                        "Wait until one has ended, or stop one");
    }

    private static Refuse refuse(Cause cause, String reason, String hint) {
        return new Refuse(new JobAnswer.Refused(cause, reason, hint));
    }

    private static String digest(JobScheduler.Submit submit) {
        MessageDigest sha = Sha256.digest();
        String[] parts = {
            submit.recipe(), submit.folder(), submit.dir(), submit.name(), Integer.toString(submit.priority())
        };
        for (String part : parts) {
            sha.update(part == null ? new byte[] {1} : part.getBytes(StandardCharsets.UTF_8));
            sha.update((byte) 0);
        }
        if (submit.group() != null) {
            sha.update(submit.group().getBytes(StandardCharsets.UTF_8));
        }
        if (submit.timeLimitSeconds() > 0) {
            sha.update(("\0" + submit.timeLimitSeconds()).getBytes(StandardCharsets.UTF_8));
        }
        if (submit.halving() != null) {
            sha.update((byte) 0);
            sha.update(submit.halving().identity().getBytes(StandardCharsets.UTF_8));
        }
        return Sha256.hex(sha);
    }
}
