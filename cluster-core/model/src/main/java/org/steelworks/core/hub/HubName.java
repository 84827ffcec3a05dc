package org.steelworks.core.hub;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A repository on a hub, written {@code owner/name[@revision]}. A parsed name is safe to use in a file path or URL path.
 *
 * @param repository {@code owner/name}, or {@code datasets/owner/name} for a data set
 * @param revision a branch, tag or commit, or empty if none was given
 */
public record HubName(String repository, String revision) {
    private static final String PART = "\\w[\\w.-]{0,95}";
    private static final Pattern NAME =
            Pattern.compile("(" + PART + "/" + PART + ")(?:@(" + PART + "(?:/" + PART + "){0,7}))?");
    /** Hubs forbid {@code --} and {@code ..} in names, and these extensions indicate a file. */
    private static final Pattern INVALID_REPOSITORY = Pattern.compile("--|\\.\\.|\\.(json|ya?ml|safetensors)$");

    private static final Pattern COMMIT = Pattern.compile("[0-9a-f]{40}");
    private static final Pattern SNAPSHOT = Pattern.compile(".*/models--([^/]+?)--([^/]+)/snapshots/([0-9a-f]{40})");

    /** Parses a name, or returns empty if the text has another form. */
    public static Optional<HubName> parse(String text) {
        Matcher name = NAME.matcher(text);
        return name.matches() && !INVALID_REPOSITORY.matcher(name.group(1)).find()
                ? Optional.of(new HubName(name.group(1), name.group(2) == null ? "" : name.group(2)))
                : Optional.empty();
    }

    /**
     * Like {@link #parse}, but returns empty if {@code folder} contains a file, folder or {@link StepName run} of that
     * name. Local models take precedence.
     */
    public static Optional<HubName> parseUnlessLocal(String text, Path folder) {
        return parse(text).filter(name -> !Files.exists(StepName.folderOf(folder.resolve(text))));
    }

    /**
     * Extracts the repository and commit from the path of a cache snapshot folder. Returns empty for any other path.
     */
    public static Optional<HubName> ofSnapshot(Path folder) {
        Matcher snapshot = SNAPSHOT.matcher(folder.toString());
        return snapshot.matches()
                ? parse(snapshot.group(1) + "/" + snapshot.group(2) + "@" + snapshot.group(3))
                : Optional.empty();
    }

    /** Whether the revision is a full commit hash, so that the files never change. */
    public boolean pinned() {
        return COMMIT.matcher(revision).matches();
    }

    public boolean isDataset() {
        return repository.indexOf('/') != repository.lastIndexOf('/');
    }

    /** The repository with its type, such as {@code models/owner/name}, as the hub's API and cache name it. */
    public String typedRepository() {
        return isDataset() ? repository : "models/" + repository;
    }

    /** What messages call the repository. */
    public String noun() {
        return isDataset() ? "data set" : "model";
    }

    /** The revision to ask the hub for. */
    public String revisionOrMain() {
        return revision.isEmpty() ? "main" : revision;
    }

    /** The same repository at a commit. */
    public HubName withRevision(String commit) {
        return new HubName(repository, commit);
    }

    @Override
    public String toString() {
        return revision.isEmpty() ? repository : repository + "@" + revision;
    }
}
