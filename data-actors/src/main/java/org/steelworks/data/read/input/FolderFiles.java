package org.steelworks.data.read.input;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Lists the input files of a folder recursively. */
public final class FolderFiles {
    static final String NO_PERMISSION = "permission to read it is denied; check its permissions";

    /** Metadata files that file managers, archivers, hub downloads and preprocessing jobs create. */
    private static final Set<String> JUNK_NAMES = Set.of(
            ".ds_store",
            "thumbs.db",
            "desktop.ini",
            "__macosx",
            ".prepare.lock",
            "hub-data.lock",
            DatasetFolder.SELECTION_FILE);

    private static final Pattern ARCHIVE = Pattern.compile("(?i)\\.(zip|7z|rar|tar|tgz|tar\\.[a-z0-9]+)\\z");

    private static final Pattern UNSUPPORTED_SPREADSHEET = Pattern.compile("(?i)\\.(xls|xlsb|ods|numbers)\\z");

    private FolderFiles() {}

    /**
     * Returns the files that match the name rule, sorted by path.
     *
     * @param root a folder, or a single file, which is accepted regardless of its name
     * @param skippedFiles collects the skipped files
     * @throws NoSuchFileException if the root does not exist
     */
    public static List<Path> of(Path root, NameRule nameFilter, SkippedFiles skippedFiles) throws IOException {
        return of(root, Integer.MAX_VALUE, nameFilter, skippedFiles);
    }

    /** Lists the matching files down to {@code depth}. Depth 1 covers only the folder's direct children. */
    static List<Path> of(Path root, int depth, NameRule nameFilter, SkippedFiles skippedFiles) throws IOException {
        if (!Files.exists(root)) {
            throw new NoSuchFileException(root.toString());
        }
        if (Files.isRegularFile(root)) {
            return List.of(root);
        }
        List<Path> found = new ArrayList<>();
        // Follow the root if it is a symbolic link.
        Path start = Files.isSymbolicLink(root) ? root.toRealPath() : root;
        Files.walkFileTree(start, Set.of(), depth, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                if (folder.equals(start)) {
                    return FileVisitResult.CONTINUE;
                }
                if (isJunk(folder)) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                if (folder.getFileName().toString().startsWith(".")) {
                    skippedFiles.add(root.resolve(start.relativize(folder)), "it is a hidden folder");
                    return FileVisitResult.SKIP_SUBTREE;
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path visited, BasicFileAttributes attributes) {
                Path path = root.resolve(start.relativize(visited));
                if (isJunk(path)) {
                    return FileVisitResult.CONTINUE;
                }
                if (!Files.isRegularFile(path)) {
                    skippedFiles.add(path, nonFileReason(path, attributes));
                } else if (nameFilter.accepts(path.getFileName().toString())) {
                    found.add(path);
                } else if (UNSUPPORTED_SPREADSHEET.matcher(path.toString()).find()) {
                    skippedFiles.add(path, "this spreadsheet format is not supported; save it as .xlsx or CSV");
                } else {
                    skippedFiles.add(
                            path,
                            ARCHIVE.matcher(path.toString()).find()
                                    ? "it is an archive; extract it to have its files read"
                                    : "its name does not " + nameFilter.describe());
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path path, IOException cause) throws IOException {
                if (path.equals(start)) {
                    throw cause;
                }
                skippedFiles.add(path, NO_PERMISSION);
                return FileVisitResult.CONTINUE;
            }
        });
        found.sort(Comparator.comparing(path -> root.relativize(path).toString().replace('\\', '/')));
        return found;
    }

    private static String nonFileReason(Path path, BasicFileAttributes attributes) {
        if (!attributes.isSymbolicLink()) {
            return attributes.isDirectory() ? "it is a subfolder" : "it is not a regular file";
        }
        return Files.isDirectory(path)
                ? "it is a link to a folder, and such links are not followed; name that folder too if it is not read yet"
                : "it is a broken link";
    }

    private static boolean isJunk(Path path) {
        String name = path.getFileName().toString();
        return name.startsWith("._") || name.startsWith("~$") || JUNK_NAMES.contains(name.toLowerCase(Locale.ROOT));
    }
}
