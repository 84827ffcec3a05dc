package org.steelworks.data.read.unit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.io.Disk;

/**
 * The working folder for a plan's unit outputs. It is next to the results, and is removed when they are complete. Each
 * attempt at a unit uses its own file names, so a paused node that wakes up after its unit was reassigned cannot
 * corrupt anything.
 */
public record UnitFolder(Path folder) {
    private static final Pattern NAME = Pattern.compile("\\.prepare-[0-9a-f]{32}(\\.gone)?");
    private static final String DELETED_SUFFIX = ".gone";
    private static final String TEMP_SUFFIX = ".aside";
    private static final String OWNER_PREFIX = "owner-";
    private static final String RULES_PREFIX = "rules-";

    /** The kinds of output file of a unit. */
    public enum Part {
        DOCUMENTS("jsonl"),
        QUARANTINE("jsonl"),
        TRACE("jsonl"),
        /** The signatures of the kept documents, for deduplication. */
        SIGNATURES("longs"),
        /** A JSON object that describes the operators' effects. */
        EVIDENCE("json");

        private final String extension;

        Part(String extension) {
            this.extension = extension;
        }
    }

    /** The folder of the plan with this digest, beside the results in {@code out}. */
    public static UnitFolder of(Path out, String planDigest) {
        return new UnitFolder(out.resolve(".prepare-" + planDigest));
    }

    /** Returns the working folders of other, unfinished plans in the same output folder. */
    public List<UnitFolder> otherPlanFolders() throws IOException {
        Path self = folder.toAbsolutePath();
        return list(self.getParent()).stream()
                .filter(path -> NAME.matcher(path.getFileName().toString()).matches())
                .filter(path -> !path.equals(self) && !path.toString().endsWith(DELETED_SUFFIX))
                .map(UnitFolder::new)
                .toList();
    }

    /** Records the version of the preprocessing rules that produce the units. */
    public void writeRulesVersion(int version) throws IOException {
        Files.write(folder.resolve(RULES_PREFIX + version), new byte[0]);
    }

    /** Whether the units were produced by this version of the rules. Folders from the first releases have no marker. */
    public boolean hasRulesVersion(int version) {
        return Files.exists(folder.resolve(RULES_PREFIX + version));
    }

    /** Removes the folders of all other plans beside this one. */
    public void removeOthers() throws IOException {
        Path self = folder.toAbsolutePath();
        for (Path path : list(self.getParent())) {
            if (NAME.matcher(path.getFileName().toString()).matches() && !path.equals(self)) {
                delete(path);
            }
        }
    }

    /**
     * Makes this coordinator the folder's owner. Removes the previous owner's marker and the temporary files of
     * unfinished attempts.
     */
    public void claim(String owner) throws IOException {
        for (Path path : list(folder)) {
            String name = path.getFileName().toString();
            if (name.startsWith(OWNER_PREFIX) || name.endsWith(TEMP_SUFFIX)) {
                Files.deleteIfExists(path);
            }
        }
        Files.createFile(folder.resolve(OWNER_PREFIX + owner));
    }

    /** Whether the folder exists and is {@link #claim owned} by that coordinator. */
    public boolean isOwnedBy(String owner) {
        return Files.exists(folder.resolve(OWNER_PREFIX + owner));
    }

    /** The final path of a unit's output file. The file is complete if it exists. */
    public Path part(int unit, Part part) {
        // Avoid the slow Formatter, because deduplication calls this for every signature that it reads.
        String number = Integer.toString(unit);
        return folder.resolve("unit-" + "0".repeat(Math.max(0, 8 - number.length())) + number + "."
                + part.name().toLowerCase(Locale.ROOT) + "." + part.extension);
    }

    /** The temporary path of a unit's output file while an attempt writes it. */
    public Path tempFile(int unit, Part part, String attempt) {
        return folder.resolve(
                "unit-%08d.%s.%s".formatted(unit, part.name().toLowerCase(Locale.ROOT), attempt) + TEMP_SUFFIX);
    }

    Path ledger() {
        return folder.resolve("units.jsonl");
    }

    /** Deletes the folder. It is renamed first, so that it disappears atomically for any remaining writer. */
    public void remove() throws IOException {
        Path renamed = folder.resolveSibling(folder.getFileName() + DELETED_SUFFIX);
        delete(renamed);
        if (Files.exists(folder)) {
            Disk.rename(folder, renamed);
            delete(renamed);
        }
    }

    private static void delete(Path root) throws IOException {
        if (!Files.exists(root)) {
            return;
        }
        List<Path> all;
        try (Stream<Path> found = Files.walk(root)) {
            all = found.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : all) {
            Files.deleteIfExists(path);
        }
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> found = Files.list(folder)) {
            return found.toList();
        }
    }
}
