package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.home.HomePaths;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;

/** The jobs that a node's witness knows, and where a backup has their folders. */
final class KnownJobs {
    /**
     * @param name the name of its folder in a backup, or null if the folder is outside
     * @param isAssigned whether the node chose the folder
     * @param hasWorked whether the job must have a folder
     * @param savedStep the step of the checkpoint with which it ended in its folder, or 0
     * @param outputsOutside its {@code checkpoint.dir} or {@code prepare.out}, if a backup does not cover that
     */
    record Job(
            String id,
            Path dir,
            @Nullable Path name,
            boolean isAssigned,
            boolean hasWorked,
            long savedStep,
            List<Path> outputsOutside) {}

    private final FactFolder facts;
    private final BackupLayout layout;
    private final Map<String, Long> versions;
    private final List<Job> jobs = new ArrayList<>();
    private final List<Omission> unreadable = new ArrayList<>();

    /** @param files a folder with the node's files */
    KnownJobs(BackupLayout layout, Path files) throws IOException {
        this.layout = layout;
        facts = FactFolder.in(files.resolve(layout.state()));
        versions = facts.versions();
        HomePaths home = layout.home();
        Map<JobRecord, JobFolder> live = new LinkedHashMap<>();
        for (Map.Entry<String, Long> fact : versions.entrySet()) {
            if (Fact.isOfAJob(fact.getKey()) && !JobRecord.isDeletion(fact.getValue())) {
                read(fact.getKey()).ifPresent(job -> job.folderIn(home).ifPresent(folder -> live.put(job, folder)));
            }
        }
        Map<Path, JobFolder> assigned = new HashMap<>();
        live.values().stream().filter(this::isDefault).forEach(folder -> assigned.put(folder.dir(), folder));
        live.forEach((job, folder) -> {
            JobFolder outer = assigned.get(folder.dir().getParent());
            jobs.add(job(job, folder, isDefault(folder) || (outer != null && folder.isStageOf(outer))));
        });
    }

    private Optional<JobRecord> read(String id) {
        try {
            return Optional.of(JobRecord.of(facts.read(id).orElseThrow(IOException::new)));
        } catch (IOException e) {
            unreadable.add(new Omission(
                    "Job " + id + " may be missing: its record in "
                            + layout.pathOf(layout.state().resolve(FactFolder.NAME)) + " cannot be read.",
                    true));
            return Optional.empty();
        }
    }

    private boolean isDefault(JobFolder folder) {
        return layout.nameOf(folder.dir())
                .equals(Optional.of(layout.jobs().resolve(folder.job().value())));
    }

    private Job job(JobRecord job, JobFolder folder, boolean isAssigned) {
        List<Path> outputs;
        try {
            outputs = folder.outputs();
        } catch (IOException e) {
            // A job whose recipe cannot be read has failed before it wrote anything.
            outputs = List.of();
        }
        return new Job(
                job.id(),
                folder.dir(),
                layout.nameOf(folder.dir()).orElse(null),
                isAssigned,
                job.hasWorked(),
                job.resultInFolder().map(JobRecord.Result::step).orElse(0L),
                outputs.stream()
                        .filter(output -> layout.nameOf(output).isEmpty())
                        .toList());
    }

    LinkRule linkRule() {
        Set<Path> assigned = new HashSet<>();
        Set<Path> chosen = new HashSet<>();
        for (Job job : jobs) {
            if (job.name() != null) {
                (job.isAssigned() ? assigned : chosen).add(job.name());
            }
        }
        return new LinkRule(layout.state(), layout.jobs(), assigned, chosen);
    }

    /**
     * Names the jobs that a backup lacks. Those that were deleted since this object was made are not missed.
     *
     * @param files the names of the backup's files
     * @param missed see {@link OmissionRule}
     */
    List<Omission> omissions(Collection<String> files, Map<Path, String> missed, boolean requiresOutside)
            throws IOException {
        Map<String, Long> now = facts.versions();
        OmissionRule rule = new OmissionRule(files, missed, requiresOutside);
        List<Omission> omissions = new ArrayList<>(unreadable);
        if (versions.isEmpty()) {
            omissions.add(new Omission(
                    "The node has no list of its jobs yet, so jobs outside " + layout.node() + " are not named.",
                    false));
        }
        for (Job job : jobs) {
            if (!JobRecord.isDeletion(now.getOrDefault(job.id(), 0L))) {
                omissions.addAll(rule.decide(job));
            }
        }
        return omissions;
    }
}
