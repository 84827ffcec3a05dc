package org.steelworks.data.read.input;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.Split;

/**
 * Assigns the data files of a folder to splits. It uses the first available source: the README's {@code configs},
 * {@code dataset_dict.json}, shard names such as {@code data/train-00000-of-00001.parquet}, or keywords in file and
 * folder names.
 */
public final class DatasetFolder {
    /** Marks a folder whose files are already selected. It lists the validation files, and all others are for training. */
    public static final String SELECTION_FILE = ".steel-selection";

    private static final NameRule DATA_FILE_NAMES = NameRule.ofRows();
    static final String DATASET_DICT_FILE = "dataset_dict.json";
    static final String STATE_FILE = "state.json";
    static final Set<String> METADATA =
            Set.of("dataset_info.json", "dataset_infos.json", "config.json", DATASET_DICT_FILE);
    private static final int MAX_METADATA_BYTES = 16 << 20;

    private final Map<Path, Split> splits = new LinkedHashMap<>();
    /** The name of each file's split, such as {@code train_sft}. */
    private final Map<Path, String> splitNames = new LinkedHashMap<>();

    /** The excluded files, each with its reason. */
    private final Map<Path, String> excluded = new LinkedHashMap<>();

    private final Path root;
    private final SkippedFiles skippedFiles;
    private Split folderSplit = Split.OTHER;
    /** Whether metadata or shard names identify the folder as a data set, rather than keywords alone. */
    private boolean isDeclaredDataset;

    private DatasetFolder(Path root, SkippedFiles skippedFiles) {
        this.root = root;
        this.skippedFiles = skippedFiles;
    }

    /**
     * Scans a folder for tabular and JSON data files, sorted by path.
     *
     * @param skippedFiles collects the other files, and later the files of unused splits
     */
    public static DatasetFolder of(Path root, SkippedFiles skippedFiles) throws IOException {
        DatasetFolder folder = new DatasetFolder(root, skippedFiles);
        folder.assignSplits(FolderFiles.of(root, DATA_FILE_NAMES, skippedFiles), Map.of());
        folder.excluded.forEach(skippedFiles::add);
        return folder;
    }

    /**
     * Lists a folder's tabular and JSON data files of all splits, excluding metadata and hidden files.
     *
     * @param depth the maximum depth; 1 lists only direct children
     */
    public static List<Path> dataFiles(Path root, int depth, SkippedFiles skippedFiles) throws IOException {
        DatasetFolder folder = new DatasetFolder(root, skippedFiles);
        List<Path> files = folder.withoutMetadata(FolderFiles.of(root, depth, DATA_FILE_NAMES, skippedFiles));
        folder.excluded.forEach(skippedFiles::add);
        return files;
    }

    /**
     * Removes held-out splits and metadata from a text corpus's files if the folder is laid out as a dataset. Ordinary
     * documents are kept, because a name such as {@code evaluation.md} or {@code test/readme.txt} does not indicate a
     * split.
     */
    public static List<Path> withoutHeldOut(Path root, List<Path> files, SkippedFiles skippedFiles) throws IOException {
        if (!Files.isDirectory(root)) {
            return files;
        }
        DatasetFolder folder = new DatasetFolder(root, skippedFiles);
        folder.assignSplits(
                files.stream()
                        .filter(file -> DATA_FILE_NAMES.accepts(name(file)))
                        .toList(),
                Map.of());
        if (!folder.isDeclaredDataset && !folder.has(Split.TRAIN)) {
            return files;
        }
        Map<Path, String> skipped = new HashMap<>(folder.excluded);
        if (folder.isDeclaredDataset) {
            skipped.put(root.resolve(DatasetCard.NAME), "it describes the data set");
        }
        Set<Path> kept = Set.copyOf(folder.forCorpus());
        folder.splits.forEach((file, split) -> {
            if (!kept.contains(file)) {
                skipped.put(file, skipReason(split));
            }
        });
        files.stream().filter(skipped::containsKey).forEach(file -> skippedFiles.add(file, skipped.get(file)));
        return files.stream().filter(file -> !skipped.containsKey(file)).toList();
    }

    /**
     * Assigns files that need not exist yet. Only the metadata files are read.
     *
     * @param declared the split names by relative path, or empty to infer them
     */
    static DatasetFolder ofListing(Path root, List<Path> files, Map<String, String> declared) throws IOException {
        DatasetFolder folder = new DatasetFolder(root, new SkippedFiles());
        folder.isDeclaredDataset = true;
        folder.assignSplits(files, declared);
        return folder;
    }

    private void assignSplits(List<Path> listed, Map<String, String> declared) throws IOException {
        Map<String, Path> files = new LinkedHashMap<>();
        for (Path file : withoutMetadata(listed)) {
            files.put(root.relativize(file).toString().replace('\\', '/'), file);
        }
        Map<String, String> splitNameByPath =
                files.isEmpty() || !declared.isEmpty() ? declared : declaredSplits(List.copyOf(files.keySet()));
        isDeclaredDataset |= !splitNameByPath.isEmpty();
        boolean hasPlainTrain = splitNameByPath.containsValue("train");
        files.forEach((path, file) -> {
            String name = splitNameByPath.get(path);
            if (splitNameByPath.isEmpty()) {
                splits.put(file, SplitRule.byKeyword(path));
                splitNames.put(file, splits.get(file).key());
            } else if (name == null) {
                excluded.put(file, "it is not in the data set's default splits; name the file to read it");
            } else {
                splitNames.put(file, name);
                Split split = Split.of(name);
                splits.put(file, split == Split.TRAIN && hasPlainTrain && !name.equals("train") ? Split.OTHER : split);
            }
        });
        Path folderName = root.toAbsolutePath().normalize().getFileName();
        boolean isKeyword =
                folderName != null && Split.words(folderName.toString()).size() == 1;
        folderSplit = isKeyword && !has(Split.TRAIN) ? Split.of(folderName.toString()) : Split.OTHER;
        if (hasSplits() && !Files.exists(root.resolve(SELECTION_FILE))) {
            excludeOtherFormats();
        }
    }

    private boolean hasSplits() {
        return isDeclaredDataset || (has(Split.TRAIN) && (has(Split.TEST) || has(Split.VALIDATION)));
    }

    /** Keeps one format of each split. If only keywords mark the splits, only files of the same name count as copies. */
    private void excludeOtherFormats() {
        Map<String, List<Path>> groups = splits.keySet().stream()
                .collect(Collectors.groupingBy(
                        file -> isDeclaredDataset ? splitNames.get(file) : SplitRule.withoutFormat(file),
                        LinkedHashMap::new,
                        Collectors.toList()));
        for (List<Path> group : groups.values()) {
            for (Path file : SplitRule.inOtherFormats(group)) {
                splits.remove(file);
                splitNames.remove(file);
                excluded.put(file, "its split is read in another format; name the file to read it");
            }
        }
    }

    private Map<String, String> declaredSplits(List<String> paths) throws IOException {
        if (Files.isRegularFile(root.resolve(SELECTION_FILE))) {
            Set<String> validation = Set.copyOf(Files.readAllLines(root.resolve(SELECTION_FILE)));
            return paths.stream()
                    .collect(
                            Collectors.toMap(path -> path, path -> validation.contains(path) ? "validation" : "train"));
        }
        DatasetCard card = DatasetCard.in(root, skippedFiles);
        Map<String, String> splitNameByPath = card.splits(paths);
        if (!splitNameByPath.isEmpty() && card.configs().size() > 1) {
            skippedFiles.addPartialSkip(
                    root.resolve(DatasetCard.NAME),
                    "none of its " + card.configs().size()
                            + " configs is the default, so all are read; name a subfolder or a file to read only one");
        }
        if (splitNameByPath.isEmpty()) {
            for (JsonNode split : readJson(root.resolve(DATASET_DICT_FILE)).path("splits")) {
                paths.stream()
                        .filter(path -> path.startsWith(split.asText() + "/"))
                        .forEach(path -> splitNameByPath.put(path, split.asText()));
            }
        }
        return splitNameByPath.isEmpty() ? SplitRule.ofShards(paths) : splitNameByPath;
    }

    /**
     * Filters out metadata, hidden files and Arrow cache files. In a {@code save_to_disk} folder, only the files listed
     * in state.json are data.
     */
    private List<Path> withoutMetadata(List<Path> files) throws IOException {
        Map<Path, Set<String>> dataFilesByFolder = new LinkedHashMap<>();
        for (Path file : files) {
            JsonNode listed = name(file).equals(STATE_FILE) ? readJson(file).get("_data_files") : null;
            if (listed != null) {
                dataFilesByFolder.put(file.getParent(), new HashSet<>(listed.findValuesAsText("filename")));
                isDeclaredDataset = true;
            }
        }
        List<Path> data = new ArrayList<>();
        for (Path file : files) {
            Set<String> listed = dataFilesByFolder.get(file.getParent());
            if (name(file).startsWith(".")) {
                excluded.put(file, "it is hidden");
            } else if (METADATA.contains(name(file))
                    || (listed != null && name(file).equals(STATE_FILE))) {
                excluded.put(file, "it describes the data set");
            } else if (listed != null && !listed.remove(name(file))) {
                excluded.put(file, "state.json does not list it");
            } else {
                data.add(file);
            }
        }
        for (Map.Entry<Path, Set<String>> folder : dataFilesByFolder.entrySet()) {
            if (!folder.getValue().isEmpty()) {
                throw new IOException(folder.getKey().resolve(STATE_FILE) + " lists "
                        + DisplayName.of(
                                folder.getValue().stream().sorted().findFirst().orElseThrow())
                        + ", which is missing; copy or save the data set again");
            }
        }
        return data;
    }

    /** Parses a JSON file. Returns a {@code MissingNode} if the file is absent or invalid. */
    private static JsonNode readJson(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return MissingNode.getInstance();
        }
        try (InputStream in = Files.newInputStream(file)) {
            return RecordParser.json().readTree(in.readNBytes(MAX_METADATA_BYTES));
        } catch (JsonProcessingException | CharConversionException e) {
            return MissingNode.getInstance();
        }
    }

    private static String name(Path file) {
        return file.getFileName().toString();
    }

    /** Whether the folder has a validation split besides its training files. */
    public boolean hasValidation() {
        return has(Split.VALIDATION) && folderSplit != Split.VALIDATION;
    }

    /**
     * Returns the files of the train split, or all files that are not held out if there is no train split.
     *
     * <p>If the root folder itself is named after a held-out split, such as {@code test}, that split is included
     * because the user selected it explicitly. The keyword "train" alone excludes other files only if a held-out split
     * also exists.
     *
     * @param usesValidation whether the caller uses the validation split, which is then not reported as skipped
     */
    public List<Path> forTraining(boolean usesValidation) throws SeveralSplits {
        Predicate<Split> used = trainingSplits();
        splits.forEach((file, split) -> {
            if (!used.test(split) && !(usesValidation && split == Split.VALIDATION)) {
                skippedFiles.add(file, skipReason(split));
            }
        });
        return ofOneName(of(used), Split.TRAIN);
    }

    private Predicate<Split> trainingSplits() {
        return has(Split.TRAIN) && hasSplits()
                ? split -> split == Split.TRAIN
                : split -> !split.isHeldOut() || split == folderSplit;
    }

    /** Returns the files of the validation split, falling back to the test split and then to all files. */
    public List<Path> forValidation() throws SeveralSplits {
        Split preferredSplit = has(Split.VALIDATION) ? Split.VALIDATION : Split.TEST;
        Predicate<Split> used = split -> split == preferredSplit
                || !has(preferredSplit)
                || (split == Split.OTHER && !has(Split.TRAIN) && !isDeclaredDataset);
        of(used.negate()).forEach(file -> skippedFiles.add(file, "it is not in the split that is used for validation"));
        return ofOneName(of(used), preferredSplit);
    }

    /** Returns the files of the test split, falling back to {@link #forValidation}. */
    public List<Path> forTest() throws SeveralSplits {
        return has(Split.TEST) ? ofOneName(of(Split.TEST), Split.TEST) : forValidation();
    }

    /** Returns the files that {@link #withoutHeldOut} keeps. */
    List<Path> forCorpus() throws SeveralSplits {
        return isDeclaredDataset
                ? ofOneName(of(trainingSplits()), Split.TRAIN)
                : of(split -> !has(Split.TRAIN) || !split.isHeldOut() || split == folderSplit);
    }

    /** Keeps declared splits apart. Of several, only the one with the standard name is chosen without the user. */
    private List<Path> ofOneName(List<Path> files, Split preferred) throws SeveralSplits {
        List<String> names = namesOf(files);
        if (names.size() < 2) {
            return files;
        }
        if (!names.contains(preferred.key())) {
            throw new SeveralSplits(root, names, named(names.get(0)).get(0));
        }
        files.stream()
                .filter(file -> !splitNames.get(file).equals(preferred.key()))
                .forEach(file -> skippedFiles.add(
                        file, "it is not in the " + preferred.key() + " split; name the file to read it"));
        return named(preferred.key());
    }

    /** The names of the splits to which these files belong. */
    List<String> namesOf(List<Path> files) {
        return files.stream()
                .map(splitNames::get)
                .filter(name -> !name.equals(Split.OTHER.key()))
                .distinct()
                .toList();
    }

    /** The files of the split with exactly this name. */
    List<Path> named(String name) {
        return splitNames.keySet().stream()
                .filter(file -> splitNames.get(file).equals(name))
                .toList();
    }

    /** The files of one split. */
    public List<Path> of(Split split) {
        return of(candidate -> candidate == split);
    }

    private boolean has(Split split) {
        return splits.containsValue(split);
    }

    private List<Path> of(Predicate<Split> filter) {
        Set<Split> selectedSplits = EnumSet.allOf(Split.class);
        selectedSplits.removeIf(filter.negate());
        return splits.keySet().stream()
                .filter(file -> selectedSplits.contains(splits.get(file)))
                .toList();
    }

    static String skipReason(Split split) {
        return (split == Split.TEST
                        ? "it is in the test split"
                        : split == Split.VALIDATION ? "it is in the validation split" : "it is not in the train split")
                + "; name the file to read it";
    }
}
