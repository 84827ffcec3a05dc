package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.DatasetFolder;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.FormatScan;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.PassedOver;
import org.steelworks.data.read.input.ReadAs;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.InputFile;
import org.steelworks.text.encoding.Encoding;

/**
 * Lists the raw files of the input sets, sorted by name within each path, and detects their formats. Unreadable files
 * are skipped.
 *
 * @param files the files in output order
 * @param notes notes on skipped files and detected encodings
 */
record InputScan(List<InputFile> files, List<String> notes) {
    /** The maximum number of causes in an error message. */
    private static final int NAMED = 3;

    /** @param longest the maximum record size in bytes */
    static InputScan of(List<InputSet> sets, ReadingRules rules, int longest, Consumer<Path> opening) {
        List<InputFile> files = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        for (int set = 0; set < sets.size(); set++) {
            int before = files.size();
            Scan scan = new Scan(set, sets.get(set), rules, longest, files, new PassedOver(), new ReadAs(), opening);
            sets.get(set).paths().forEach(scan::root);
            if (files.size() == before) {
                throw nothingIn(sets.get(set), rules, scan.passedOver.told());
            }
            notes.addAll(scan.passedOver.told());
            notes.addAll(scan.readAs.told());
        }
        return new InputScan(List.copyOf(files), List.copyOf(notes));
    }

    private static PrepareFailure nothingIn(InputSet set, ReadingRules rules, List<String> passedOver) {
        List<String> first = passedOver.subList(0, Math.min(NAMED, passedOver.size()));
        int more = passedOver.size() - first.size();
        return new PrepareFailure("input set \"" + set.name() + "\": nothing to read in " + set.paths()
                + (first.isEmpty()
                        ? ""
                        : " (" + String.join("; ", first) + (more > 0 ? "; " + more + " more" : "") + ")")
                + "; give a file of that format, or a folder with files that "
                + NameRule.of(set.format(), rules).described());
    }

    private record Scan(
            int set,
            InputSet inputs,
            ReadingRules rules,
            int longest,
            List<InputFile> files,
            PassedOver passedOver,
            ReadAs readAs,
            Consumer<Path> opening) {
        void root(Path root) {
            opening.accept(root);
            try {
                for (Path path : paths(root)) {
                    opening.accept(path);
                    try {
                        file(root, path);
                    } catch (FormatScan.NotRead e) {
                        passedOver.add(path, e.getMessage());
                    } catch (AccessDeniedException e) {
                        passedOver.add(path, "permission to read it is denied; check its permissions");
                    }
                }
            } catch (NoSuchFileException e) {
                throw new PrepareFailure(
                        "input set \"" + inputs.name() + "\": " + e.getFile() + " does not exist; check the path", e);
            } catch (IOException e) {
                throw new PrepareFailure(
                        "input set \"" + inputs.name() + "\": " + root + " cannot be read (" + e.getMessage()
                                + "); check that the path and its permissions are right",
                        e);
            }
        }

        /** Steel-LLM's data sets are read whole, as its scripts read them. */
        private List<Path> paths(Path root) throws IOException {
            List<Path> all = FolderFiles.of(root, NameRule.of(inputs.format(), rules), passedOver);
            boolean ordinary =
                    List.of(RawFormat.AUTO, RawFormat.JSONL, RawFormat.RECORDS).contains(inputs.format());
            return ordinary && rules == ReadingRules.CORRECTED
                    ? DatasetFolder.withoutHeldOut(root, all, passedOver)
                    : all;
        }

        private void file(Path root, Path path) throws IOException, FormatScan.NotRead {
            String source = (Files.isDirectory(root) ? root.relativize(path) : path.getFileName())
                    .toString()
                    .replace('\\', '/');
            long bytes = Files.size(path);
            if (bytes == 0) {
                passedOver.add(path, "it is empty");
                return;
            }
            if (!Files.isReadable(path)) {
                throw new AccessDeniedException(path.toString());
            }
            FormatScan scan = new FormatScan(source, path, inputs.textField(), inputs.texts(), longest);
            FormatScan.Found found = inputs.format() == RawFormat.AUTO ? scan.found() : named(source, path);
            scan.notes(found).forEach(note -> passedOver.addPart(path, note));
            if (inputs.texts().encoding() == null) {
                readAs.add(source, found.encoding());
            }
            long modifiedMs = Files.getLastModifiedTime(path).toMillis();
            files.add(new InputFile(
                    set, source, path, bytes, modifiedMs, found.format(), found.container(), found.encoding()));
        }

        private FormatScan.Found named(String source, Path path) throws IOException, FormatScan.NotRead {
            if (inputs.format() == RawFormat.PAGE) {
                return new FormatScan(source, path, inputs.textField(), inputs.texts(), longest).ofPage();
            }
            Encoding encoding = inputs.texts().encoding() == null
                    ? Encoding.UTF_8
                    : inputs.texts().encoding();
            return new FormatScan.Found(
                    inputs.format(), Container.of(source, path, inputs.format(), encoding, rules), encoding);
        }
    }
}
