package org.steelworks.data.read.input;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.hub.DataPart.Kind;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubException;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.Split;

/**
 * Selects the files of a hub data set by the rules of {@link DatasetFolder}, before they are downloaded.
 *
 * @param root the repository's local folder, which must hold the {@link #metadata} files
 * @param files the sorted paths of all files in the repository
 */
public record DatasetListing(Path root, List<String> files, HubData data) {
    private static final NameRule ROWS = NameRule.ofRows();
    private static final NameRule READABLE = NameRule.of(RawFormat.AUTO, ReadingRules.CORRECTED);
    private static final Pattern DOCUMENTATION =
            Pattern.compile("(?i)(readme|licen[cs]e|changelog|requirements)([-_.].*)?\\.(md|txt|rst)");
    /** The hub's Parquet conversion has no card, and stores {@code CONFIGURATION/SPLIT/0000.parquet}. */
    private static final Pattern CONVERTED = Pattern.compile("[^/]+/[^/]+/[0-9]{4}\\.parquet");

    private static final int MAX_SHOWN_NAMES = 8;

    /**
     * @param validation those of the files that validate a run on the others
     * @param splits the names of the selected splits
     */
    public record Selection(List<String> files, List<String> validation, List<String> splits) {
        public Selection(List<String> files) {
            this(files, List.of(), List.of());
        }
    }

    /** Whether a file with this name describes a data set, such as {@code README.md}. */
    public static boolean isDocumentation(String name) {
        return DOCUMENTATION.matcher(name).matches();
    }

    /** The files that describe the splits. */
    public List<String> metadata() {
        if (!named().isEmpty()) {
            return List.of();
        }
        if (mayNameSplit()) {
            return parent().metadata();
        }
        List<String> cards =
                List.of(DatasetCard.NAME, prefix() + DatasetCard.NAME, prefix() + DatasetFolder.DATASET_DICT_FILE);
        return files.stream()
                .filter(file -> cards.contains(file)
                        || (file.startsWith(prefix()) && name(file).equals(DatasetFolder.STATE_FILE)))
                .toList();
    }

    /** The URL's path as a folder prefix. */
    public String prefix() {
        return data.path().isEmpty() ? "" : data.path() + "/";
    }

    /** The files below the URL's path. */
    public List<String> inFolder() {
        return files.stream().filter(file -> file.startsWith(prefix())).toList();
    }

    /** The files that the URL names directly or by a pattern. They are read whatever their split. */
    private List<String> named() {
        return files.contains(data.path())
                ? List.of(data.path())
                : files.stream()
                        .filter(file -> DatasetCard.matches(data.path(), file))
                        .toList();
    }

    private boolean mayNameSplit() {
        return inFolder().isEmpty() && !data.path().isEmpty();
    }

    /** The listing for the URL without its last segment. */
    private DatasetListing parent() {
        return new DatasetListing(
                root,
                files,
                new HubData(
                        data.name(),
                        data.path().substring(0, Math.max(0, data.path().lastIndexOf('/')))));
    }

    /** @throws HubException if no file is selected, or the user has to choose a configuration or a split */
    public Selection select(Kind kind) throws IOException {
        if (!named().isEmpty()) {
            return new Selection(named());
        }
        DatasetCard card = DatasetCard.withAllConfigs(root, new SkippedFiles());
        Optional<Scope> scope = scope(card);
        if (scope.isEmpty()) {
            return namedSplit(card);
        }
        if (kind == Kind.SHARDS) {
            return shards(scope.get().files());
        }
        List<String> readable = readable(scope.get().files());
        try {
            return kind == Kind.ALL
                    ? new Selection(readable)
                    : ofSplits(kind, folder(kind, scope.get()), readable.get(0));
        } catch (SeveralSplits e) {
            throw unusable(e.reason(), "name one, as in " + url(prefix() + e.firstName()));
        }
    }

    /** The files of a configuration or a folder. */
    private record Scope(String prefix, List<String> files, DatasetCard card) {}

    private Optional<Scope> scope(DatasetCard card) {
        DatasetCard chosen = card.filter(config -> config.names().contains(data.path()));
        List<String> ofConfig = List.copyOf(chosen.splits(files).keySet());
        if (!ofConfig.isEmpty()) {
            return Optional.of(new Scope("", ofConfig, chosen));
        }
        return mayNameSplit() ? Optional.empty() : Optional.of(new Scope(prefix(), inFolder(), card));
    }

    private Selection namedSplit(DatasetCard card) throws IOException {
        Optional<Scope> scope = parent().scope(card);
        String split = name(data.path());
        List<String> choices = new ArrayList<>();
        if (scope.isPresent()
                && scope.get().files().stream().anyMatch(READABLE::accepts)
                && (!scope.get().prefix().isEmpty()
                        || scope.get().card().defaults().configs().size() < 2)) {
            DatasetFolder folder = parent().folder(Kind.TRAIN, scope.get());
            if (!folder.named(split).isEmpty()) {
                return new Selection(relative(folder.named(split)), List.of(), List.of(split));
            }
            Stream.of(Split.values())
                    .flatMap(kind -> folder.namesOf(folder.of(kind)).stream())
                    .forEach(name -> choices.add(parent().prefix() + name));
        }
        choices.addAll(card.configs().size() > 1 ? card.names() : topNames(files));
        throw unusable(
                "the data set has no split, file, folder or configuration " + data.path(),
                "name one of " + abbreviate(choices));
    }

    private DatasetFolder folder(Kind kind, Scope scope) throws IOException {
        String prefix = scope.prefix();
        List<String> readable = readable(scope.files());
        DatasetCard configs = scope.card()
                .filter(config -> !config.splits(readable).isEmpty())
                .defaults();
        boolean converted = data.path().isEmpty()
                && configs.configs().isEmpty()
                && readable.stream().allMatch(CONVERTED.asMatchPredicate());
        requireOneConfiguration(converted ? topNames(readable) : configs.names());
        Map<String, String> declared = new HashMap<>();
        configs.splits(readable).forEach((file, split) -> declared.put(file.substring(prefix.length()), split));
        boolean onlyRows =
                kind != Kind.TEXT && declared.isEmpty() && readable.stream().anyMatch(ROWS::accepts);
        return DatasetFolder.ofListing(
                root.resolve(prefix),
                readable.stream()
                        .filter(file -> !onlyRows || ROWS.accepts(file))
                        .map(root::resolve)
                        .toList(),
                declared);
    }

    private Selection ofSplits(Kind kind, DatasetFolder folder, String example) throws IOException {
        List<String> selected = relative(
                switch (kind) {
                    case VALIDATION -> folder.forValidation();
                    case TEST -> folder.forTest();
                    case TEXT -> folder.forCorpus();
                    default -> folder.forTraining(false);
                });
        if (selected.isEmpty()) {
            throw unusable("the data set has no train split", "name the files to read, as in " + url(example));
        }
        List<String> validation = kind == Kind.TRAIN_AND_VALIDATION && folder.hasValidation()
                ? relative(folder.of(Split.VALIDATION))
                : List.of();
        List<String> all = Stream.concat(selected.stream(), validation.stream()).toList();
        return new Selection(
                all, validation, folder.namesOf(all.stream().map(root::resolve).toList()));
    }

    private static Selection shards(List<String> scope) throws HubException {
        if (scope.stream().noneMatch(file -> file.endsWith(".bin"))) {
            throw unusable(
                    "the data set has no packed shards",
                    "give it to steel pack with --in, and name the output folder here");
        }
        return new Selection(scope.stream()
                .filter(file -> file.endsWith(".bin") || name(file).equals("index.json"))
                .toList());
    }

    private List<String> readable(List<String> scope) throws HubException {
        List<String> readable = scope.stream()
                .filter(file -> READABLE.accepts(file)
                        && !("/" + file).contains("/__MACOSX/")
                        && !DatasetFolder.METADATA.contains(name(file))
                        && !isDocumentation(name(file)))
                .toList();
        // Text files beside a loading script are usually its lists of addresses or labels.
        boolean onlyScript = readable.isEmpty()
                ? scope.stream().anyMatch(file -> file.endsWith(".py"))
                : scope.contains(name(data.name().repository()) + ".py")
                        && readable.stream().noneMatch(ROWS::accepts);
        if (onlyScript) {
            throw unusable(
                    "the data set needs its loading script, which Steelworks never runs",
                    "name its Parquet conversion hf://" + data.name().repository()
                            + "@refs/convert/parquet if it has one, or name the data files themselves");
        }
        if (readable.isEmpty()) {
            throw unusable(
                    "the data set has no file in a supported format",
                    "download and extract or convert it, and name the local folder");
        }
        return readable;
    }

    private void requireOneConfiguration(List<String> names) throws HubException {
        if (names.size() > 1) {
            throw unusable(
                    "the data set has " + names.size() + " configurations (" + abbreviate(names) + ") and no default",
                    "name one, as in " + url(names.get(0)));
        }
    }

    private String url(String path) {
        return new HubData(data.name(), DisplayName.of(path)).toString();
    }

    private static List<String> topNames(List<String> paths) {
        return paths.stream().map(file -> file.split("/", 2)[0]).distinct().toList();
    }

    static String abbreviate(List<String> names) {
        return names.stream()
                .limit(MAX_SHOWN_NAMES)
                .map(DisplayName::of)
                .collect(Collectors.joining(", ", "", names.size() > MAX_SHOWN_NAMES ? " and more" : ""));
    }

    private List<String> relative(List<Path> paths) {
        return paths.stream().map(path -> root.relativize(path).toString()).toList();
    }

    private static String name(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private static HubException unusable(String reason, String advice) {
        return new HubException(HubException.Kind.UNSUPPORTED, reason, advice);
    }
}
