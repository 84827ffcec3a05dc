package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.steelworks.data.read.input.CorpusFiles;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.input.DatasetListing;
import org.steelworks.data.read.input.FolderFiles;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;

/**
 * What one input path contributes: the text files that {@link CorpusFiles} chooses, or token files. A folder gives its
 * tokens only if it has no text besides its documentation, because the tokens were probably made from that text.
 *
 * @param texts the text files; empty if there are token files
 * @param tokens the token files
 */
public record InputSelection(List<Path> texts, List<TokenFile> tokens) {
    /** A folder of tables begins with at most a few files of metadata. */
    private static final int PROBE_FILES = 8;

    private static final int MAX_RECORD_BYTES = 64 << 20;
    private static final NameRule TABLES = NameRule.ofRows();

    /**
     * @param typeGiven whether the user gave a token type, which selects the tokens of a folder that also has text
     * @param skipped collects the files that are in neither list
     */
    public static InputSelection of(Path root, CorpusOptions options, boolean typeGiven, SkippedFiles skipped)
            throws IOException {
        List<Path> texts = CorpusFiles.of(root, options.format(), ReadingRules.CORRECTED, skipped);
        boolean mayHaveColumns = options.format().isGeneric();
        if (!Files.isDirectory(root)) {
            Optional<TokenFile> file = Files.isReadable(root) ? TokenFile.ofBinary(root, typeGiven) : Optional.empty();
            file = file.isPresent() || !mayHaveColumns ? file : TokenFile.ofColumn(root, options.field());
            return new InputSelection(
                    file.isPresent() ? List.of() : texts, file.stream().toList());
        }
        List<TokenFile> tokens = binaryFiles(root, typeGiven, skipped);
        if (tokens.isEmpty()
                && !(mayHaveColumns && firstColumn(texts, options.field()).isPresent())) {
            return new InputSelection(texts, List.of());
        }
        List<Path> others = new ArrayList<>();
        List<TokenFile> columns = new ArrayList<>();
        for (Path file : texts) {
            Optional<TokenFile> column = mayHaveColumns && TABLES.accepts(file.toString())
                    ? TokenFile.ofColumn(file, options.field())
                    : Optional.empty();
            if (column.isPresent()) {
                columns.add(column.get());
            } else if ((!typeGiven || tokens.isEmpty()) && holdsText(file, options)) {
                tokens.forEach(unused -> skipped.add(
                        unused.path(), "it holds token ids, and its folder has text; give the file to steel pack"));
                return new InputSelection(texts, List.of());
            } else {
                others.add(file);
            }
        }
        others.forEach(file -> skipped.add(file, "it holds no token ids, unlike other files of its folder"));
        tokens.addAll(columns);
        return new InputSelection(List.of(), tokens);
    }

    /** Returns a token file that is or lies in this path, even beside text. Reads only the starts of files. */
    public static Optional<TokenFile> anyTokens(Path root) throws IOException {
        if (!Files.isDirectory(root)) {
            Optional<TokenFile> file = TokenFile.ofBinary(root, false);
            return file.isPresent() ? file : TokenFile.ofColumn(root, TextField.TEXT);
        }
        SkippedFiles skipped = new SkippedFiles();
        List<Path> tables = FolderFiles.of(root, TABLES, skipped);
        List<TokenFile> binary = binaryFiles(root, false, skipped);
        return binary.isEmpty() ? firstColumn(tables, TextField.TEXT) : Optional.of(example(binary));
    }

    /** The file that a message names. */
    private static TokenFile example(List<TokenFile> files) {
        return files.stream()
                .filter(file -> !SidecarNames.isOtherField(file.path()))
                .findFirst()
                .orElse(files.get(0));
    }

    /** Takes the binary token files of a folder's training split out of its skipped files. */
    private static List<TokenFile> binaryFiles(Path root, boolean typeGiven, SkippedFiles skipped) throws IOException {
        Map<Path, TokenFile> files = new TreeMap<>();
        skipped.take(SidecarNames::describesDatatrove)
                .forEach(file -> skipped.add(file, "it describes a token file of datatrove"));
        Path index = root.resolve(TokenFormat.INDEX);
        Optional<TokenFormat> indexed = TokenFormat.ofIndex(index);
        indexed.ifPresent(format -> files.put(index, new TokenFile(index, format, Optional.empty())));
        for (Path path : skipped.take(
                file -> TokenFormat.isNamedAsTokens(file) && Files.isRegularFile(file) && Files.isReadable(file))) {
            if (indexed.isPresent()) {
                skipped.add(path, "it belongs to " + indexed.get().content() + ", which is not supported");
                continue;
            }
            // These names also have the word "train", which must not make the corpus look held out.
            if (SidecarNames.isSampleOrder(path)) {
                skipped.add(path, "it holds the sample order of a run of Megatron or GPT-NeoX");
                continue;
            }
            Optional<TokenFile> file = TokenFile.ofBinary(path, typeGiven);
            if (file.isEmpty() || (file.get().format() == TokenFormat.NUMPY && NumpyHeader.hasOtherType(path))) {
                skipped.add(path, "it is a packed shard already, or holds no token ids");
            } else {
                files.put(file.get().path(), file.get());
            }
        }
        return CorpusFiles.withoutHeldOutNames(root, List.copyOf(files.keySet()), skipped).stream()
                .map(files::get)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static Optional<TokenFile> firstColumn(List<Path> files, TextField field) throws IOException {
        for (Path file : files.stream()
                .filter(path -> TABLES.accepts(path.toString()))
                .limit(PROBE_FILES)
                .toList()) {
            Optional<TokenFile> column = TokenFile.ofColumn(file, field);
            if (column.isPresent()) {
                return column;
            }
        }
        return Optional.empty();
    }

    /** A damaged table counts as text, so that reading it fails instead of leaving it out. */
    private static boolean holdsText(Path file, CorpusOptions options) throws IOException {
        String name = file.getFileName().toString();
        // Megatron's scripts keep GPT-2's tokenizer beside the tokens.
        if (DatasetListing.isDocumentation(name) || name.endsWith("merges.txt")) {
            return false;
        }
        try {
            options.detect(name, file, false, ReadingRules.CORRECTED, MAX_RECORD_BYTES);
            return true;
        } catch (FormatDetector.UnsupportedFile e) {
            return false;
        }
    }

    /** Says how to convert the tokens, if the path has nothing else to read. */
    public Optional<String> advice(Path root) throws IOException {
        boolean onlyTokens = tokens.stream()
                .noneMatch(
                        file -> file.column().filter(TokenColumn::besideProse).isPresent());
        return tokens.isEmpty() || !onlyTokens
                ? Optional.empty()
                : Optional.of(example(tokens).advice(root));
    }

    /** The files for a command that reads only text. Tables stay, because another column may have text. */
    public List<Path> forText(SkippedFiles skipped) {
        List<Path> files = new ArrayList<>(texts);
        for (TokenFile file : tokens) {
            if (file.column().filter(TokenColumn::besideProse).isPresent()) {
                files.add(file.path());
            } else {
                skipped.add(file.path(), "it holds token ids instead of text; give it to steel pack");
            }
        }
        return files;
    }
}
