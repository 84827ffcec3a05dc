package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.CorpusFiles;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.shard.ForeignTokens;
import org.steelworks.data.shard.foreign.InputSelection;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.data.shard.foreign.TokenFile;

/**
 * The files to pack, in an order that does not depend on the folders' location. {@link InputSelection} chooses them.
 *
 * @param files the files, sorted by name
 * @param notes which files were skipped, and why
 */
record InputFiles(List<Input> files, List<String> notes) {
    /** The only files that Steel-LLM's packing reads. */
    private static final NameRule STEEL_LLM_NAMES = new NameRule(List.of(".jsonl", ".jsonl.gz", ".jsonl.zst"), false);

    private static final Pattern SHEET_NAME = Pattern.compile("(?i)\\.(csv|tsv|xls[xm])");

    /**
     * One file.
     *
     * @param name relative to the folder it was found in, with forward slashes
     * @param named whether the user named the file directly
     * @param array the ids, if this is a binary token file
     */
    record Input(
            String name, Path path, long bytes, boolean named, CorpusOptions options, Optional<TokenArray> array) {}

    /** Finds the files of a packing job, and checks the headers of its token files. */
    static InputFiles of(PackSpec spec) throws IOException {
        if (spec.rules() instanceof PackRules.Original || spec.rules().fields() != FieldRule.TEXT) {
            spec.requireNoInputOptions();
        }
        if (spec.rules() instanceof PackRules.Original) {
            return find(spec.inputs(), true);
        }
        Finder finder = new Finder(spec.options());
        for (Path given : spec.inputs()) {
            // Megatron's recipes name the two files by their common prefix.
            boolean isPrefix = !Files.exists(given) && Files.exists(Path.of(given + ".idx"));
            Path root = isPrefix ? Path.of(given + ".idx") : given;
            InputSelection selection = finder.select(root, spec.tokenType().isPresent());
            for (TokenFile file : selection.tokens()) {
                finder.add(
                        root,
                        file.path(),
                        file.column().isPresent()
                                ? Optional.empty()
                                : Optional.of(TokenArray.open(file, spec.tokenType())));
            }
            finder.addTexts(root, selection.texts());
        }
        InputFiles found =
                finder.result(spec.inputs(), NameRule.of(spec.options().format(), ReadingRules.CORRECTED));
        spec.requireOptionsFit(
                found.files.stream().anyMatch(file -> file.array().isPresent()),
                found.files.stream().anyMatch(file -> file.array().isEmpty()));
        return found;
    }

    /** Finds text files, and reads them with the default options. */
    static InputFiles find(List<Path> roots, boolean steelLlmRules) throws IOException {
        if (!steelLlmRules) {
            return ofText(roots, CorpusOptions.DEFAULT);
        }
        Finder finder = new Finder(CorpusOptions.DEFAULT);
        for (Path root : roots) {
            requireExisting(root);
            if (Files.isRegularFile(root) && ForeignTokens.advice(root).isPresent()) {
                throw new IllegalArgumentException(
                        DisplayName.of(root) + " holds token ids, but --compat packs only text: omit --compat");
            }
            finder.addTexts(root, CorpusFiles.of(root, STEEL_LLM_NAMES, finder.skipped));
        }
        return finder.result(roots, STEEL_LLM_NAMES);
    }

    /** Finds text files. Token files are skipped, or refused if there is nothing else. */
    static InputFiles ofText(List<Path> roots, CorpusOptions options) throws IOException {
        Finder finder = new Finder(options);
        List<String> advice = new ArrayList<>();
        for (Path root : roots) {
            InputSelection selection = finder.select(root, false);
            selection.advice(root).ifPresent(advice::add);
            finder.addTexts(root, selection.forText(finder.skipped));
        }
        if (finder.inputs.isEmpty() && !advice.isEmpty()) {
            throw new InvalidTokens("there is no text to read: " + advice.get(0));
        }
        return finder.result(roots, NameRule.of(options.format(), ReadingRules.CORRECTED));
    }

    private static void requireExisting(Path root) throws NoSuchFileException {
        if (!Files.exists(root)) {
            throw new NoSuchFileException(root + ": there is no such file or folder; check the path given with --in");
        }
    }

    /** Collects each file once. */
    private static final class Finder {
        private final CorpusOptions options;
        private final SkippedFiles skipped = new SkippedFiles();
        private final List<Input> inputs = new ArrayList<>();
        private final Set<Path> seen = new HashSet<>();

        Finder(CorpusOptions options) {
            this.options = options;
        }

        InputSelection select(Path root, boolean typeGiven) throws IOException {
            requireExisting(root);
            // A selection takes token files out of its skipped files, so it must not see those of another path.
            SkippedFiles ofRoot = new SkippedFiles();
            InputSelection selection = InputSelection.of(root, options, typeGiven, ofRoot);
            skipped.addAll(ofRoot);
            return selection;
        }

        void addTexts(Path root, List<Path> files) throws IOException {
            for (Path file : files) {
                add(root, file, Optional.empty());
            }
        }

        void add(Path root, Path file, Optional<TokenArray> array) throws IOException {
            if (seen.add(file.toRealPath())) {
                boolean named = !Files.isDirectory(root);
                Path relative = named ? file.getFileName() : root.relativize(file);
                inputs.add(new Input(
                        relative.toString().replace('\\', '/'), file, Files.size(file), named, options, array));
            }
        }

        InputFiles result(List<Path> roots, NameRule names) throws NoSuchFileException {
            // A file that one path leaves out may be read through another.
            Set<Path> read = inputs.stream().map(Input::path).collect(Collectors.toSet());
            skipped.take(read::contains);
            if (inputs.isEmpty()) {
                throw new NoSuchFileException("no *.jsonl file and nothing else to read in " + roots
                        + ": name a file with --in, or a folder with files that " + names.describe()
                        + skipped.summarize().stream().map(note -> "\n" + note).collect(Collectors.joining()));
            }
            inputs.sort(Comparator.comparing(Input::name, InputFiles::byCodePoint)
                    .thenComparing(input -> input.path().toString(), InputFiles::byCodePoint));
            return new InputFiles(List.copyOf(inputs), skipped.summarize());
        }
    }

    /** Names the title rows and the sheets that the readers of CSV files and workbooks leave out. */
    List<String> partialSkips() throws IOException {
        SkippedFiles skipped = new SkippedFiles();
        for (Input file : files) {
            if (file.array().isEmpty()
                    && (file.named() || SHEET_NAME.matcher(file.name()).find())) {
                try {
                    PackInput.openTextOrIds(file, FieldRule.TEXT)
                            .notes()
                            .forEach(note -> skipped.addPartialSkip(file.path(), note));
                } catch (FormatDetector.UnsupportedFile e) {
                    // The quarantine has the whole file.
                }
            }
        }
        return skipped.summarize();
    }

    long bytes() {
        return files.stream().mapToLong(Input::bytes).sum();
    }

    /** Compares strings by code point, as Python does. */
    private static int byCodePoint(String a, String b) {
        return Arrays.compare(a.codePoints().toArray(), b.codePoints().toArray());
    }
}
