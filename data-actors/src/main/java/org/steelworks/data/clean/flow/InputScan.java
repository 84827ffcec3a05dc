package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.data.read.input.CorpusFiles;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.DetectedEncodings;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SeparatedText;
import org.steelworks.data.read.input.SeveralSplits;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.InputFile;
import org.steelworks.data.shard.foreign.InputSelection;

/**
 * Lists the raw files of the input sets, sorted by name within each path, and detects their formats. Unreadable files
 * are skipped.
 *
 * @param files the files in output order
 * @param notes notes on skipped files and detected encodings
 * @param separated whether a text file has separator lines between its documents
 */
record InputScan(List<InputFile> files, List<String> notes, boolean separated) {
    /** The maximum number of causes in an error message. */
    private static final int MAX_LISTED_CAUSES = 3;

    /** @param maxRecordBytes the maximum record size in bytes */
    static InputScan of(List<InputSet> sets, ReadingRules rules, int maxRecordBytes, Consumer<Path> onOpen) {
        List<InputFile> files = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        List<Path> separated = new ArrayList<>();
        for (int set = 0; set < sets.size(); set++) {
            int fileCountBefore = files.size();
            Scan scan = new Scan(
                    set,
                    sets.get(set),
                    rules,
                    maxRecordBytes,
                    files,
                    new SkippedFiles(),
                    new DetectedEncodings(),
                    separated,
                    onOpen);
            sets.get(set).paths().forEach(scan::root);
            if (files.size() == fileCountBefore) {
                throw noInputFailure(sets.get(set), rules, scan.skipped.summarize());
            }
            notes.addAll(scan.skipped.summarize());
            notes.addAll(scan.encodings.summarize());
        }
        return new InputScan(List.copyOf(files), List.copyOf(notes), !separated.isEmpty());
    }

    private static PrepareFailure noInputFailure(InputSet set, ReadingRules rules, List<String> skipped) {
        List<String> listedCauses = skipped.subList(0, Math.min(MAX_LISTED_CAUSES, skipped.size()));
        int omittedCount = skipped.size() - listedCauses.size();
        return new PrepareFailure("input set \"" + set.name() + "\": nothing to read in " + set.paths()
                + (listedCauses.isEmpty()
                        ? ""
                        : " (" + String.join("; ", listedCauses)
                                + (omittedCount > 0 ? "; " + omittedCount + " more" : "") + ")")
                + "; give a file of that format, or a folder with files that "
                + NameRule.of(set.format(), rules).describe());
    }

    private record Scan(
            int set,
            InputSet inputs,
            ReadingRules rules,
            int maxRecordBytes,
            List<InputFile> files,
            SkippedFiles skipped,
            DetectedEncodings encodings,
            List<Path> separated,
            Consumer<Path> onOpen) {
        void root(Path root) {
            onOpen.accept(root);
            try {
                for (Path path : listFiles(root)) {
                    onOpen.accept(path);
                    try {
                        scanFile(root, path);
                    } catch (FormatDetector.UnsupportedFile e) {
                        skipped.add(path, e.getMessage());
                    } catch (AccessDeniedException e) {
                        skipped.add(path, "permission to read it is denied; check its permissions");
                    }
                }
            } catch (NoSuchFileException e) {
                throw new PrepareFailure(
                        "input set \"" + inputs.name() + "\": " + e.getFile() + " does not exist; check the path", e);
            } catch (SeveralSplits e) {
                throw new PrepareFailure(e.getMessage(), e);
            } catch (IOException e) {
                throw new PrepareFailure(
                        "input set \"" + inputs.name() + "\": " + root + " cannot be read (" + e.getMessage()
                                + "); check that the path and its permissions are right",
                        e);
            }
        }

        private CorpusOptions options() {
            return new CorpusOptions(inputs.format(), inputs.textField(), inputs.texts());
        }

        /** Lists the files to read. Refuses a set that has only token ids. */
        private List<Path> listFiles(Path root) throws IOException {
            if (rules == ReadingRules.COMPAT) {
                return CorpusFiles.of(root, inputs.format(), rules, skipped);
            }
            InputSelection selection = InputSelection.of(root, options(), false, skipped);
            Optional<String> advice = selection.advice(root);
            if (advice.isPresent() && inputs.paths().size() == 1) {
                throw new PrepareFailure("there is no text to read: " + advice.get());
            }
            return selection.forText(skipped);
        }

        private void scanFile(Path root, Path path) throws IOException, FormatDetector.UnsupportedFile {
            boolean named = !Files.isDirectory(root);
            String source = (named ? path.getFileName() : root.relativize(path))
                    .toString()
                    .replace('\\', '/');
            long bytes = Files.size(path);
            FormatDetector.Detection detection = options().detect(source, path, named, rules, maxRecordBytes);
            new FormatDetector(source, path, inputs.textField(), inputs.texts(), maxRecordBytes)
                    .notes(detection)
                    .forEach(note -> skipped.addPartialSkip(path, note));
            if (inputs.texts().encoding() == null) {
                encodings.add(source, detection.encoding());
            }
            if (separated.isEmpty() && detection.format().isTextFile() && SeparatedText.isSeparated(source, path)) {
                separated.add(path);
            }
            long modifiedMs = Files.getLastModifiedTime(path).toMillis();
            files.add(new InputFile(
                    set,
                    source,
                    path,
                    bytes,
                    modifiedMs,
                    detection.format(),
                    detection.container(),
                    detection.encoding()));
        }
    }
}
