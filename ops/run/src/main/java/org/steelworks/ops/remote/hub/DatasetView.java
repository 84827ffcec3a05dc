package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubData;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.DatasetListing;

/** The links through which commands read a selection of files; see {@link HubData}. Safe for several processes. */
record DatasetView(CachedRepository cache, HubData data, DataPart part) {
    Path snapshot() {
        return cache.snapshot(data.name());
    }

    Path path() {
        return data.localPath(snapshot(), part);
    }

    /** Lists the view's files. It is written last. Its number changes with the rules of selection. */
    private Path manifest() {
        return data.view(snapshot(), part).resolve(".complete-2");
    }

    boolean isComplete() throws IOException {
        if (!Files.exists(manifest())) {
            return false;
        }
        try (Stream<String> names = Files.lines(manifest())) {
            return names.map(path()::resolve).allMatch(Files::isRegularFile);
        }
    }

    /** @param complete false if the selection was made from a listing that may lack files */
    void write(DatasetListing.Selection selection, boolean complete) throws IOException {
        boolean isFile = selection.files().equals(List.of(data.path()));
        String prefix = isFile ? data.path() : data.path() + "/";
        int start = selection.files().stream().allMatch(file -> file.startsWith(prefix)) ? prefix.length() : 0;
        Set<String> names = new TreeSet<>();
        for (String file : selection.files()) {
            cache.link(path().resolve(file.substring(start)), snapshot().resolve(file));
            names.add(file.substring(start));
        }
        if (!isFile && part.kind() != DataPart.Kind.SHARDS) {
            cache.write(
                    path().resolve(DatasetFolder.SELECTION_FILE),
                    selection.validation().stream()
                            .map(file -> file.substring(start) + "\n")
                            .collect(Collectors.joining()));
            names.add(DatasetFolder.SELECTION_FILE);
        }
        for (String name : filesIn(path())) {
            if (!names.contains(name)) {
                Files.deleteIfExists(path().resolve(name));
            }
        }
        if (complete) {
            cache.write(manifest(), String.join("\n", names) + "\n");
        }
    }

    /** The relative paths of all files below a folder, which need not exist. */
    static List<String> filesIn(Path folder) throws IOException {
        try (Stream<Path> paths = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
            return paths.filter(Files::isRegularFile)
                    .map(file -> folder.relativize(file).toString())
                    .toList();
        }
    }
}
