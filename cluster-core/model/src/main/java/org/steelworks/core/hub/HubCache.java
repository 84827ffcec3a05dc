package org.steelworks.core.hub;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Locates the {@code huggingface_hub} cache from environment variables, and finds models in it. Makes no network
 * requests.
 */
public record HubCache(Map<String, String> environment) {
    private static final Pattern VARIABLE = Pattern.compile("\\$(?:(\\w+)|\\{([^}]*)})");

    /** The cache of this process. */
    public static HubCache ofProcess() {
        return new HubCache(System.getenv());
    }

    /** Returns the value of the first of these environment variables that is not blank. */
    public Optional<String> firstEnvValue(String... names) {
        return Stream.of(names)
                .map(name -> environment.getOrDefault(name, "").strip())
                .filter(replacementFor -> !replacementFor.isEmpty())
                .findFirst();
    }

    /** Like {@link #firstEnvValue}, as an absolute path. A leading {@code ~} and defined variables are expanded. */
    public Optional<Path> path(String... names) {
        return firstEnvValue(names).map(this::expandPath);
    }

    private Path expandPath(String path) {
        String userHome = firstEnvValue("HOME").orElseGet(() -> System.getProperty("user.home"));
        boolean inHome = path.equals("~") || path.startsWith("~/");
        return Path.of(VARIABLE.matcher(inHome ? userHome + path.substring(1) : path)
                        .replaceAll(this::replacementFor))
                .toAbsolutePath()
                .normalize();
    }

    private String replacementFor(MatchResult variable) {
        String name = variable.group(variable.group(1) == null ? 2 : 1);
        return Matcher.quoteReplacement(environment.getOrDefault(name, variable.group()));
    }

    /** Returns the Hugging Face home folder, which contains the access token and, by default, the downloads. */
    public Path home() {
        return path("HF_HOME").orElseGet(() -> userCacheDir().resolve("huggingface"));
    }

    /** The folder in which the user's programs keep their caches. */
    public Path userCacheDir() {
        return path("XDG_CACHE_HOME").orElseGet(() -> expandPath("~/.cache"));
    }

    /** The folder of downloaded models. */
    public Path folder() {
        return path("HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE").orElseGet(() -> home().resolve("hub"));
    }

    /**
     * Returns the snapshot folder of the commit that a name last resolved to. The folder may be incomplete or missing.
     */
    public Optional<Path> snapshot(HubName name) {
        Path repository = repository(folder(), name);
        return pinned(repository, name)
                .map(pinned -> repository.resolve("snapshots").resolve(pinned.revision()));
    }

    /** Returns a repository's folder in the cache. */
    public static Path repository(Path cache, HubName name) {
        return cache.resolve(name.typedRepository().replace("/", "--"));
    }

    /** The file that records the commit of a branch or tag. */
    public static Path ref(Path repository, HubName name) {
        return repository.resolve("refs").resolve(name.revisionOrMain());
    }

    /** Returns the name pinned to the commit that it last resolved to. */
    public static Optional<HubName> pinned(Path repository, HubName name) {
        if (name.pinned()) {
            return Optional.of(name);
        }
        try {
            return Optional.of(name.withRevision(
                            Files.readString(ref(repository, name)).strip()))
                    .filter(HubName::pinned);
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
