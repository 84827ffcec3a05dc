package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.huggingface.SourceFolder;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubException.Kind;
import org.steelworks.core.hub.HubModels;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.hub.NativeVocabularies;
import org.steelworks.core.recipe.ModelConfigReader;

/**
 * Resolves hub names to cache folders, and downloads missing files. A cached commit needs no network. A branch is
 * looked up each time, and its cached commit is used if the lookup fails. Blocks on network and disk I/O, and can be
 * interrupted. Thread-safe.
 */
public final class Hub implements HubModels {
    private static final String OTHER_CACHE_HINT = "set HF_HOME to another folder";

    private final HubSettings settings;
    private final HubProgress progress;
    private final boolean mayConnect;

    public Hub(HubSettings settings, HubProgress progress) {
        this(settings, progress, true);
    }

    private Hub(HubSettings settings, HubProgress progress, boolean mayConnect) {
        this.settings = settings;
        this.progress = progress;
        this.mayConnect = mayConnect;
    }

    /** Returns an instance that only reads the cache, for threads that must not wait for the network. */
    public static Hub cacheOnly(HubSettings settings) {
        return new Hub(settings, HubProgress.NONE, false);
    }

    /**
     * Asks the hub, without a token, whether it serves a model's files. The cache is not consulted.
     *
     * @throws HubException if the model is private, gated or unknown, or the hub cannot be asked
     */
    public static void requirePublic(HubSettings settings, HubName name) throws HubException {
        if (settings.offline()) {
            throw new HubException(Kind.FAILED, "HF_HUB_OFFLINE is set on the node", "unset it");
        }
        new RemoteCommit(settings.anonymous(), name, false, HubProgress.NONE).requireAccess();
    }

    @Override
    public Path folder(HubName pinned) {
        return cache(pinned).snapshot(pinned);
    }

    @Override
    public HubName pin(HubReference use) throws HubException {
        return resolve(use.name(), use.part(), false);
    }

    /** Downloads and verifies the requested part of a model, and returns its snapshot folder. */
    public Path fetch(HubName name, HubPart part) throws HubException {
        return folder(resolve(name, part, true));
    }

    /**
     * Downloads a whole model or a PEFT adapter (without its base model), and returns its folder. Recipes cannot refer
     * to an adapter by hub name, because its base model would bypass the job owner's access check.
     */
    public Path fetchModelOrAdapter(HubName name) throws HubException {
        return folder(resolve(name, HubPart.MODEL, true, true));
    }

    private HubName resolve(HubName name, HubPart part, boolean allFiles) throws HubException {
        return resolve(name, part, allFiles, false);
    }

    /** @param allFiles false to download only the files needed to parse a recipe */
    private HubName resolve(HubName name, HubPart part, boolean allFiles, boolean allowAdapters) throws HubException {
        if (part == HubPart.DATASET) {
            return name.pinned() ? name : pinDataset(name);
        }
        CachedRepository cache = cache(name);
        Optional<HubName> cachedCommit = cache.pinned(name)
                .filter(pinned -> RepositoryFiles.hasAdapter(folder(pinned))
                        ? allowAdapters || part == HubPart.TOKENIZER
                        : usable(folder(pinned), part, allFiles));
        if (!mayConnect || settings.offline()) {
            return cachedCommit.orElseThrow(() -> notCached(name, part));
        }
        if (name.pinned()
                && cachedCommit.isPresent()
                && RepositoryFiles.nonWeightFiles(part, allFiles).stream()
                        .allMatch(file -> cache.isResolved(name, file))) {
            return name;
        }
        RemoteCommit commit;
        try {
            commit = new RemoteCommit(settings, name, cachedCommit.isEmpty(), progress);
        } catch (HubException e) {
            HubName cached = cachedCommit.orElseThrow(() -> withCachedCommitHint(e, name, part));
            progress.note("Using the cached " + cached + ", because " + e.reason());
            return cached;
        }
        if (!allowAdapters || !RepositoryFiles.isAdapter(commit.fileNames())) {
            RepositoryFiles.require(commit.fileNames(), part);
        }
        try {
            download(commit, part, allFiles);
            cache.saveRef(name, commit.name());
            return commit.name();
        } catch (HubException e) {
            throw e;
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    private HubName pinDataset(HubName name) throws HubException {
        Optional<HubName> cached = cache(name).pinned(name);
        if (!mayConnect || settings.offline()) {
            return cached.orElseThrow(() -> notCached(name, HubPart.DATASET));
        }
        try {
            HubName pinned = new RemoteCommit(settings, name, cached.isEmpty(), progress).name();
            // huggingface_hub reports a reference without a snapshot folder as corruption.
            Files.createDirectories(folder(pinned));
            cache(name).saveRef(name, pinned);
            return pinned;
        } catch (HubException e) {
            progress.note("Using the cached " + cached.orElseThrow(() -> e) + ", because " + e.reason());
            return cached.get();
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    private static boolean usable(Path snapshot, HubPart part, boolean allFiles) {
        if (allFiles) {
            return RepositoryFiles.isComplete(snapshot, part);
        }
        return part == HubPart.TOKENIZER || RepositoryFiles.isComplete(snapshot, HubPart.CONFIG);
    }

    private void download(RemoteCommit commit, HubPart part, boolean allFiles) throws IOException {
        HubName name = commit.name();
        Set<String> listed = commit.fileNames();
        List<String> nonWeightFiles = RepositoryFiles.nonWeightFiles(part, allFiles);
        Stream<String> extras = nonWeightFiles.contains(ModelLicence.FILE)
                ? listed.stream()
                        .filter(file -> ModelLicence.isLicenceFile(file) || SourceFolder.PROCESSOR_FILES.contains(file))
                : Stream.empty();
        Stream<String> vocabularies =
                listed.stream().filter(file -> allFiles && part != HubPart.CONFIG && NativeVocabularies.isOne(file));
        download(
                commit,
                Stream.of(nonWeightFiles.stream().filter(listed::contains), extras, vocabularies)
                        .flatMap(files -> files)
                        .distinct()
                        .toList());
        for (String file : nonWeightFiles) {
            if (!listed.contains(file)) {
                cache(name).markAbsent(name, file);
            }
        }
        // weights come last, so a snapshot with all its weights is complete
        if (allFiles && part == HubPart.MODEL && RepositoryFiles.isAdapter(listed)) {
            download(
                    commit,
                    Stream.of(PeftConfig.FILE, PeftConfig.BASE_FILE)
                            .filter(listed::contains)
                            .toList());
            download(commit, List.of(PeftConfig.WEIGHTS));
        } else if (allFiles && part == HubPart.MODEL) {
            List<String> weights = RepositoryFiles.weights(folder(name));
            if (!listed.containsAll(weights)) {
                throw RepositoryFiles.badIndex("names files that the repository does not have");
            }
            requireSupported(folder(name).resolve(RepositoryFiles.CONFIG));
            download(commit, weights);
        }
    }

    /** Rejects an unsupported model before its weights are downloaded. */
    private static void requireSupported(Path config) throws IOException {
        try {
            ModelConfigReader.read(ModelConfigReader.readText(config), RepositoryFiles.CONFIG);
        } catch (IllegalArgumentException e) {
            throw new HubException(Kind.UNSUPPORTED, e.getMessage(), "name another model");
        }
    }

    void download(RemoteCommit commit, List<String> names) throws IOException {
        HubName model = commit.name();
        CachedRepository cache = cache(model);
        List<RemoteFile> missing = new ArrayList<>();
        for (String name : names) {
            Path file = folder(model).resolve(name);
            long localSize = Files.isRegularFile(file) ? Files.size(file) : -1;
            if (localSize < 0
                    || localSize
                            != commit.cachedMetadata(name).map(RemoteFile::size).orElse(localSize)) {
                missing.add(commit.metadata(name));
            }
        }
        List<RemoteFile> blobs =
                missing.stream().filter(file -> !cache.hasBlob(file)).toList();
        requireSpace(cache, blobs);
        long total = blobs.stream().mapToLong(RemoteFile::size).sum();
        long done = 0;
        for (RemoteFile file : blobs) {
            long before = done;
            new BlobDownload(
                            settings,
                            commit.http(),
                            range -> commit.content(file.name(), range),
                            cache.blob(file),
                            cache.lock(file),
                            file,
                            progress,
                            fileBytes -> progress.onBytes(model, before + fileBytes, total))
                    .run();
            done += file.size();
        }
        // Link the files only after all are downloaded, so that an interruption never leaves a tokenizer without its
        // config.
        for (RemoteFile file : missing) {
            cache.link(model, file);
        }
    }

    private void requireSpace(CachedRepository cache, List<RemoteFile> blobs) throws IOException {
        long needed = blobs.stream()
                .filter(file -> !cache.hasBlob(file))
                .mapToLong(file -> file.size() - cache.partial(file).toFile().length())
                .sum();
        if (needed > 0 && needed > cache.freeBytes()) {
            throw new HubException(
                    Kind.FAILED,
                    "the download needs " + formatSize(needed) + ", but the disk of " + settings.cache() + " has "
                            + formatSize(cache.freeBytes()) + " free",
                    "free some space, or " + OTHER_CACHE_HINT);
        }
    }

    /** Formats a size in decimal units, as the hub's website does. */
    public static String formatSize(long bytes) {
        if (bytes < 1e6) {
            return (bytes + 999) / 1000 + " kB";
        }
        return bytes < 1e9
                ? String.format(Locale.ROOT, "%.1f MB", bytes / 1e6)
                : String.format(Locale.ROOT, "%.2f GB", bytes / 1e9);
    }

    HubException unwritable(IOException e) throws HubException {
        Retries.checkInterrupt();
        String cause = e instanceof AccessDeniedException ? "permission denied" : e.getMessage();
        return new HubException(
                Kind.FAILED,
                "the cache " + settings.cache() + " cannot be written (" + cause + ")",
                "free some space or fix its permissions and run the command again, or " + OTHER_CACHE_HINT);
    }

    HubException notCached(HubName name, HubPart part) {
        String reason = "the cache " + settings.cache() + " has no complete copy of that hub " + name.noun();
        return withCachedCommitHint(
                settings.offline()
                        ? new HubException(
                                Kind.NOT_FOUND,
                                reason + " while HF_HUB_OFFLINE is set",
                                "check the name, or unset HF_HUB_OFFLINE to download it")
                        : new HubException(
                                Kind.NOT_FOUND, reason, "set HF_HOME as it was when the run began, or resume the run"),
                name,
                part);
    }

    /**
     * Adds a hint about another complete cached commit. A branch may have moved to a commit of which only the
     * configuration was fetched.
     */
    private HubException withCachedCommitHint(HubException e, HubName name, HubPart part) {
        return cache(name).snapshots().stream()
                .filter(snapshot -> !name.pinned() && RepositoryFiles.isComplete(snapshot, part))
                .flatMap(snapshot -> HubName.ofSnapshot(snapshot).stream())
                .findFirst()
                .map(other -> new HubException(e.kind(), e.reason(), e.advice() + ", or name the cached " + other))
                .map(advised -> e.isTemporary() ? advised.asTemporary() : advised)
                .orElse(e);
    }

    CachedRepository cache(HubName name) {
        return new CachedRepository(settings.cache(), name);
    }
}
