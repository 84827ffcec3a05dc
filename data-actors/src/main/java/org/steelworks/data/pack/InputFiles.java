package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.CorpusFiles;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.shard.ForeignTokens;
import org.steelworks.data.shard.foreign.ArraySelection;
import org.steelworks.data.shard.foreign.IdType;
import org.steelworks.data.shard.foreign.InputSelection;
import org.steelworks.data.shard.foreign.InvalidTokens;
import org.steelworks.data.shard.foreign.TokenArray;
import org.steelworks.data.shard.foreign.TokenFile;

/**
 * The files to pack, in an order that does not depend on the folders' location. {@link InputSelection} chooses them.
 *
 * @param files the files, sorted by name
 * @param notes which files were skipped, and why
 * @param folders the input folders whose token files were selected
 */
record InputFiles(List<Input> files, List<String> notes, List<Folder> folders) {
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

    /**
     * An input folder with files to pack.
     *
     * @param skipped its files that are neither packed nor in a held-out split
     */
    record Folder(Path root, List<Input> chosen, List<Path> skipped) {}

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
            finder.addTextsAndTokens(root, spec.tokenType());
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
            finder.addTextsOnly(root).ifPresent(advice::add);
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
        private final Map<Path, List<Path>> skippedByFolder = new LinkedHashMap<>();
        private Optional<Path> lossMask = Optional.empty();

        Finder(CorpusOptions options) {
            this.options = options;
        }

        /** A selection takes token files out of its skipped files, so {@code ofRoot} must not have another path's. */
        private InputSelection select(Path root, boolean typeGiven, SkippedFiles ofRoot) throws IOException {
            requireExisting(root);
            return InputSelection.of(root, options, typeGiven, ofRoot);
        }

        /** Returns the advice for a path that has only tokens. */
        Optional<String> addTextsOnly(Path root) throws IOException {
            SkippedFiles ofRoot = new SkippedFiles();
            InputSelection selection = select(root, false, ofRoot);
            skipped.addAll(ofRoot);
            addTexts(root, selection.forText(skipped));
            return selection.advice(root);
        }

        void addTextsAndTokens(Path root, Optional<IdType> type) throws IOException {
            SkippedFiles ofRoot = new SkippedFiles();
            InputSelection selection = select(root, type.isPresent(), ofRoot);
            ArraySelection arrays = ArraySelection.of(selection.tokens(), ofRoot);
            skipped.addAll(ofRoot);
            lossMask = lossMask.or(arrays::lossMask);
            for (TokenFile file : arrays.tokens()) {
                add(
                        root,
                        file.path(),
                        file.column().isPresent() ? Optional.empty() : Optional.of(TokenArray.open(file, type)));
            }
            addTexts(root, selection.texts());
            if (Files.isDirectory(root)) {
                skippedByFolder.put(root, ofRoot.files());
            }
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
            List<String> notes = new ArrayList<>(skipped.summarize());
            lossMask.ifPresent(file ->
                    notes.add("warning: " + DisplayName.of(file) + " may exclude" + ConversionCounts.LOSS_MASK_ADVICE));
            return new InputFiles(List.copyOf(inputs), List.copyOf(notes), folders(read));
        }

        private List<Folder> folders(Set<Path> read) {
            List<Folder> folders = new ArrayList<>();
            skippedByFolder.forEach((root, others) -> {
                List<Input> chosen = inputs.stream()
                        .filter(file -> file.path().startsWith(root))
                        .toList();
                List<Path> all = Stream.concat(chosen.stream().map(Input::path), others.stream())
                        .toList();
                List<Path> unread = CorpusFiles.withoutHeldOutNames(root, all, new SkippedFiles()).stream()
                        .filter(file -> !read.contains(file))
                        .toList();
                if (!chosen.isEmpty()) {
                    folders.add(new Folder(root, chosen, unread));
                }
            });
            return List.copyOf(folders);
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
