package org.steelworks.ops.node.access;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.job.JobInputs;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobView;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Credentials;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.machine.UserConfig;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.mlflow.MlflowCredentials;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.run.inputs.InputCheck;
import org.steelworks.ops.transfer.upload.UploadStore;

/** Computes the permissions of non-admin API tokens on this node. Thread-safe. */
public final class AccessControl {
    /** These folders expose the environment and the memory of the node's processes. */
    private static final List<Path> SYSTEM_FOLDERS = List.of(Path.of("/proc"), Path.of("/sys"), Path.of("/dev"));

    private final AccessSettings settings;
    private final HubSettings hub;
    private final ChildTasks tasks;

    public AccessControl(AccessSettings settings, HubSettings hub, ChildTasks tasks) {
        this.tasks = tasks;
        this.settings = settings;
        this.hub = hub;
    }

    /**
     * Returns a token's current permissions. Blocks on disk I/O.
     *
     * @param jobs all jobs of the cluster
     */
    public TokenAccess of(JobOwner token, List<JobView> jobs) {
        Set<Path> ownJobFolders = jobFolders(jobs.stream().filter(token::owns).map(JobView::dir));
        Set<Path> otherJobFolders =
                jobFolders(jobs.stream().filter(job -> !token.owns(job)).map(JobView::dir));
        Set<Path> readable = readableFolders(token, ownJobFolders);
        Set<Path> writable = withResolvedLinks(settings.writeRoots());
        writable.addAll(ownJobFolders);
        return new TokenAccess(
                token.name(),
                settings,
                hub,
                new ReadAccess(token.name(), new PathRule(readable, deniedPaths(settings.readRoots()))),
                new WriteAccess(
                        token.name(), new PathRule(writable, deniedPaths(List.of())), ownJobFolders, otherJobFolders),
                tasks);
    }

    /**
     * Returns a task that fails if a stored job's recipe now resolves to inputs other than those accepted at
     * submission. Blocks on disk I/O.
     */
    public ChildTask<JobInputs> startCheck(String recipe, Path dir, JobOwner owner, JobInputs inputs) {
        JobInputs approvedInputs = inputs.with(dir);
        PathRule linkRule = new PathRule(
                readableFolders(owner, jobFolders(approvedInputs.reads().stream())), deniedPaths(settings.readRoots()));
        return new StartCheck(
                recipe, dir, new ApprovedInputsCheck(approvedInputs, new ReadAccess(owner.name(), linkRule)), hub);
    }

    /** Returns the access check for a run that a job restores from its mirror. Blocks on disk I/O. */
    public InputCheck restoreCheck(Path dir, JobInputs inputs) {
        JobInputs approvedInputs = inputs.with(dir);
        Set<Path> readable = withResolvedLinks(settings.readRoots());
        readable.addAll(jobFolders(approvedInputs.reads().stream()));
        ReadAccess reads = new ReadAccess("", new PathRule(readable, deniedPaths(settings.readRoots())));
        return new RestoredAccess(new ApprovedInputsCheck(approvedInputs, reads), settings.s3ReadPrefixes());
    }

    /** Returns the folders that an API token may read: the read roots, its own jobs and its uploads. */
    private Set<Path> readableFolders(JobOwner token, Set<Path> ownJobs) {
        Set<Path> folders = withResolvedLinks(settings.readRoots());
        folders.addAll(ownJobs);
        folders.addAll(withResolvedLinks(List.of(UploadStore.folderOf(settings.jobsDir(), token.token()))));
        return folders;
    }

    /**
     * Returns the paths that tokens may not access.
     *
     * @param configuredRoots the configured roots. The jobs folder and the hub cache are denied unless a root names them
     *     exactly.
     */
    private Set<Path> deniedPaths(List<Path> configuredRoots) {
        List<Path> denied = new ArrayList<>(List.of(settings.jobsDir(), hub.cache()));
        denied.removeAll(configuredRoots);
        denied.add(settings.jobsDir().resolve(UploadId.FOLDER));
        denied.addAll(SYSTEM_FOLDERS);
        denied.addAll(settings.secrets());
        denied.addAll(hub.tokenFiles());
        denied.addAll(S3Credentials.files(System.getenv()));
        denied.add(S3Cache.fromEnvironment().root());
        denied.add(MlflowCredentials.file(System.getenv()));
        denied.add(settings.nodeDir());
        denied.add(UserConfig.folder().toAbsolutePath().normalize());
        // A login of the same user may have another environment than the node.
        denied.add(Path.of(System.getProperty("user.home"), ".config", "steel")
                .toAbsolutePath()
                .normalize());
        return withResolvedLinks(denied);
    }

    /**
     * Returns each folder both as given and with symbolic links resolved. Use it only for trusted folders that the
     * administrator configured.
     */
    private static Set<Path> withResolvedLinks(Collection<Path> folders) {
        Set<Path> both = new HashSet<>(folders);
        folders.forEach(folder -> Links.resolve(folder).ifPresent(both::add));
        return both;
    }

    /**
     * Returns the job folders, and their paths under the resolved write roots and jobs folder. Links below those roots
     * are not resolved, so replacing a job's folder with a link grants no access to the link's target.
     */
    private Set<Path> jobFolders(Stream<String> paths) {
        List<Path> roots = new ArrayList<>(settings.writeRoots());
        roots.add(settings.jobsDir());
        List<Path> givenFolders = paths.map(Path::of).toList();
        Set<Path> folders = new HashSet<>(givenFolders);
        for (Path root : roots) {
            Path target = Links.resolve(root).orElse(root);
            givenFolders.stream()
                    .filter(folder -> folder.startsWith(root))
                    .forEach(folder -> folders.add(target.resolve(root.relativize(folder))));
        }
        return folders;
    }

    /**
     * Whether a token below admin may delete a job's folder. The folder must lie inside the jobs folder or a write root, and
     * no link below that root may lead to it. Blocks on disk I/O.
     */
    public boolean mayDelete(Path dir) {
        return Stream.concat(Stream.of(settings.jobsDir()), settings.writeRoots().stream())
                .filter(root -> dir.startsWith(root) && !dir.equals(root))
                .anyMatch(root -> Links.resolve(dir)
                        .equals(Optional.of(Links.resolve(root).orElse(root).resolve(root.relativize(dir)))));
    }

    /** Refuses a priority above the cap. */
    public void requirePriority(JobOwner token, int priority) {
        if (priority > settings.maxPriority()) {
            throw new AccessRefused(
                    AccessRefused.Kind.FORBIDDEN,
                    "the token '" + token.name() + "' may give a priority of at most " + settings.maxPriority()
                            + ", not " + priority,
                    "Give a lower priority, or ask an administrator to raise " + AccessSettings.MAX_PRIORITY);
        }
    }
}
