package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubException.Kind;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;
import org.steelworks.data.read.input.DatasetListing;
import org.steelworks.data.read.input.DatasetListing.Selection;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.eval.source.BenchmarkFiles;

/** Downloads the files of a data set that a command will read. Blocks on network and disk I/O. Thread-safe. */
public final class HubDatasets {
    private static final Pattern SHARD = Pattern.compile("(.*)-[0-9]{5}-of-([0-9]{5})[^/]*");

    private final HubSettings settings;
    private final HubProgress progress;
    private final Hub hub;

    public HubDatasets(HubSettings settings, HubProgress progress) {
        this.settings = settings;
        this.progress = progress;
        this.hub = new Hub(settings, progress);
    }

    /** Returns the local file or folder. A commit that was fetched for the same purpose needs no network. */
    public Path fetch(HubData data, DataPart part) throws IOException {
        DatasetView view = view(data, part);
        try {
            if (!view.isComplete()) {
                fill(view, data);
            }
            return view.path();
        } catch (FileSystemException e) {
            throw hub.unwritable(e);
        }
    }

    /** Checks that files can be selected, and states their size. Downloads only the metadata. Does nothing offline. */
    public void describe(HubData data, DataPart part) throws IOException {
        if (!settings.offline()) {
            DatasetView view = view(data, part);
            plan(new RemoteCommit(settings, view.data().name(), false, progress), view, data);
        }
    }

    DatasetView view(HubData data, DataPart part) throws HubException {
        HubName pinned = hub.pin(new HubReference("", data.name(), HubPart.DATASET));
        return new DatasetView(hub.cache(pinned), data.withRevision(pinned.revision()), part);
    }

    private void fill(DatasetView view, HubData requested) throws IOException {
        HubName name = view.data().name();
        if (settings.offline()) {
            fillFromCache(view, requested, hub.notCached(name, HubPart.DATASET));
            return;
        }
        RemoteCommit commit;
        try {
            commit = new RemoteCommit(settings, name, true, progress);
        } catch (HubException e) {
            fillFromCache(view, requested, e);
            return;
        }
        Selection selection = plan(commit, view, requested);
        hub.download(commit, selection.files());
        view.write(selection, true);
    }

    private Selection plan(RemoteCommit commit, DatasetView view, HubData requested) throws IOException {
        DatasetListing listing = listing(view, requested, commit.allFileNames());
        Files.createDirectories(view.snapshot());
        view.cache().write(savedListing(view), String.join("\n", listing.files()));
        hub.download(commit, listing.metadata());
        Selection selection = select(listing, view.part());
        long bytes = 0;
        long missingBytes = 0;
        for (String name : selection.files()) {
            RemoteFile file = commit.metadata(name);
            bytes += file.size();
            missingBytes += view.cache().hasBlob(file) ? 0 : file.size();
        }
        progress.note(view.data() + ": using " + selection.files().size() + " of "
                + listing.files().size() + " files, " + Hub.formatSize(bytes) + " (" + Hub.formatSize(missingBytes)
                + " not yet cached)"
                + selection.splits().stream()
                        .map(split -> ", split " + DisplayName.of(split))
                        .collect(Collectors.joining()));
        return selection;
    }

    /** @param unavailable thrown if the cache lacks files */
    private void fillFromCache(DatasetView view, HubData requested, HubException unavailable) throws IOException {
        Set<String> cached = Set.copyOf(DatasetView.filesIn(view.snapshot()));
        boolean listed = Files.exists(savedListing(view));
        DatasetListing listing = listing(view, requested, listed ? Files.readAllLines(savedListing(view)) : cached);
        if (!cached.containsAll(listing.metadata())) {
            throw withOtherCommit(view, unavailable);
        }
        Selection selection;
        try {
            selection = select(listing, view.part());
        } catch (HubException e) {
            throw listed ? e : withOtherCommit(view, unavailable);
        }
        boolean certain = listed || cached.contains(requested.path());
        if (!cached.containsAll(selection.files()) || (!certain && lacksShards(selection.files()))) {
            throw withOtherCommit(view, unavailable);
        }
        if (!certain) {
            progress.note(
                    "warning: " + view.data() + ": using " + selection.files().size()
                            + " files that another program cached; without the hub, it is unknown whether there are more");
        }
        view.write(selection, certain);
    }

    private static boolean lacksShards(List<String> files) {
        Map<String, Integer> missing = new HashMap<>();
        files.stream()
                .map(SHARD::matcher)
                .filter(Matcher::matches)
                .forEach(shard -> missing.put(
                        shard.group(1), missing.getOrDefault(shard.group(1), Integer.parseInt(shard.group(2))) - 1));
        return missing.values().stream().anyMatch(count -> count > 0);
    }

    /** The branch may have moved to a commit that was looked up but not downloaded. */
    private static HubException withOtherCommit(DatasetView view, HubException e) throws IOException {
        for (Path snapshot : view.cache().snapshots()) {
            HubData other = view.data().withRevision(snapshot.getFileName().toString());
            if (new DatasetView(view.cache(), other, view.part()).isComplete()) {
                return new HubException(e.kind(), e.reason(), e.advice() + ", or name the cached " + other);
            }
        }
        return e;
    }

    private static Path savedListing(DatasetView view) {
        return HubData.views(view.snapshot()).resolve("files.txt");
    }

    private static DatasetListing listing(DatasetView view, HubData requested, Collection<String> files)
            throws HubException {
        if (!files.stream().allMatch(HubData::isSafePath)) {
            throw new HubException(
                    Kind.FAILED,
                    "the repository lists a file name that is not a plain relative path",
                    "choose another revision or repository");
        }
        return new DatasetListing(
                view.snapshot(),
                files.stream()
                        .filter(file -> !("/" + file).contains("/."))
                        .sorted()
                        .toList(),
                requested);
    }

    private static Selection select(DatasetListing listing, DataPart part) throws IOException {
        if (part.kind() != DataPart.Kind.BENCHMARK) {
            return listing.select(part.kind());
        }
        // This also refuses a wrong path, and a data set that has only a script.
        List<String> named = listing.select(DataPart.Kind.ALL).files();
        if (listing.inFolder().isEmpty()) {
            return new Selection(BenchmarkFiles.select(named, part));
        }
        String prefix = listing.prefix();
        List<String> names = listing.inFolder().stream()
                .map(file -> file.substring(prefix.length()))
                .toList();
        return new Selection(
                BenchmarkFiles.select(names, part).stream().map(prefix::concat).toList());
    }
}
