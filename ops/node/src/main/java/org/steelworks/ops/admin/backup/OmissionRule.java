package org.steelworks.ops.admin.backup;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;

/** Decides whether a backup has a job wholly, in part or not at all. */
final class OmissionRule {
    private final NavigableSet<String> files;
    private final boolean requiresOutside;
    private final TreeMap<String, String> missed = new TreeMap<>();

    /**
     * @param files the names of the backup's files
     * @param missed the names of entries that the backup should have had, each with a clause that says why it has not
     * @param requiresOutside whether a job's state outside the node's folders makes the backup incomplete
     */
    OmissionRule(Collection<String> files, Map<Path, String> missed, boolean requiresOutside) {
        this.requiresOutside = requiresOutside;
        this.files = new TreeSet<>(files);
        missed.forEach((name, why) -> this.missed.put(name + "/", why));
    }

    List<Omission> decide(KnownJobs.Job job) {
        Path name = job.name();
        String omitted = "Job " + job.id() + " is omitted: ";
        if (name == null) {
            return List.of(new Omission(
                    omitted + "its folder " + job.dir()
                            + " is outside the node's folder and the folder of jobs, as with"
                            + " --dir." + advice(),
                    requiresOutside));
        }
        for (Path folder = name; folder != null; folder = folder.getParent()) {
            if (missed.containsKey(folder + "/")) {
                return List.of(new Omission(omitted + missed.get(folder + "/") + ".", true));
            }
        }
        List<Omission> omissions = new ArrayList<>();
        String partial = "Job " + job.id() + " is incomplete: ";
        Collection<String> reasons = missed.subMap(name + "/", name + "0").values();
        if (!reasons.isEmpty()) {
            omissions.add(new Omission(partial + reasons.iterator().next() + ".", true));
        } else if (job.hasWorked() && below(name).isEmpty()) {
            omissions.add(new Omission(
                    omitted + "its folder " + job.dir() + " is missing, empty or a link that is not followed. Mount its"
                            + " disk, or run steel delete " + job.id() + " if the folder is gone.",
                    true));
        } else if (job.savedStep() > 0 && lacksResult(name, job.savedStep())) {
            omissions.add(new Omission(
                    partial + job.dir() + " lacks the checkpoint of step " + job.savedStep() + ", with which the job"
                            + " ended. Mount its disk, or back up the control node that has it.",
                    true));
        }
        for (Path output : job.outputsOutside()) {
            omissions.add(new Omission(
                    partial + "its recipe puts its output into " + output + "." + advice(), requiresOutside));
        }
        return omissions;
    }

    private String advice() {
        return requiresOutside
                ? " Delete the job, or save that folder separately and give --without-outside."
                : " Save that folder separately.";
    }

    /** A user may delete a run's last checkpoint and keep a better one. A copy that is behind has a note beside it. */
    private boolean lacksResult(Path run, long step) {
        Path checkpoints = run.resolve(CheckpointLocation.FOLDER);
        boolean isBehind = files.contains(
                run.resolveSibling("." + run.getFileName() + NewerCopy.SUFFIX).toString());
        return below(isBehind ? checkpoints.resolve(CheckpointMetadata.folder(step)) : checkpoints).stream()
                .noneMatch(file -> file.endsWith("/" + Manifest.FILE));
    }

    /** The character after the slash is 0. */
    private Set<String> below(Path folder) {
        return files.subSet(folder + "/", folder + "0");
    }
}
