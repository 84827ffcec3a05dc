package org.steelworks.ops.transfer.download;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.transfer.download.DownloadProtocol.Cause;

/** Resolves paths in a job's folder, and refuses those that leave it or pass through a symbolic link. */
record JobFolder(Path root) {
    private static final YAMLMapper YAML = new YAMLMapper();

    JobFolder {
        root = root.toAbsolutePath().normalize();
        refuseLink(root);
    }

    /** Resolves a name within the folder. The path need not exist. */
    Path resolve(String name) {
        Path path = root.resolve(name).normalize();
        if (!path.startsWith(root)) {
            throw new DownloadRefusal(
                    Cause.UNREADABLE,
                    path + " is outside the job's folder " + root + ", and a download reads only that folder",
                    "Ask an administrator to copy it, or submit the job without checkpoint.dir and prepare.out");
        }
        for (Path part = path; !part.equals(root); part = part.getParent()) {
            refuseLink(part);
        }
        return path;
    }

    /** The regular files below a path, at most {@code depth} levels down, sorted. A link among them is refused. */
    List<Path> files(Path start, int depth) throws IOException {
        refuseLink(start);
        if (Files.isRegularFile(start, LinkOption.NOFOLLOW_LINKS)) {
            return List.of(start);
        }
        List<Path> files = new ArrayList<>();
        for (String name : depth == 0 ? List.<String>of() : names(start)) {
            files.addAll(files(start.resolve(name), depth - 1));
        }
        return files;
    }

    /** Returns the sorted names in a folder, or none if a running job has just deleted it. */
    static List<String> names(Path folder) throws IOException {
        try {
            return new DirectoryStore(folder).list("");
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    /** The folder that the job's recipe names at a JSON pointer, or else {@code fallback}. */
    Path configured(String pointer, String fallback) throws IOException {
        Path recipe = resolve(RunFolder.RECIPE);
        String configuredPath = Files.isRegularFile(recipe)
                ? YAML.readTree(recipe.toFile()).at(pointer).textValue()
                : null;
        return resolve(configuredPath == null ? fallback : configuredPath);
    }

    private static void refuseLink(Path path) {
        if (Files.isSymbolicLink(path)) {
            throw new DownloadRefusal(
                    Cause.UNREADABLE,
                    path + " is a symbolic link, and a download follows no link",
                    "Ask an administrator to replace the link with what it points to");
        }
    }
}
