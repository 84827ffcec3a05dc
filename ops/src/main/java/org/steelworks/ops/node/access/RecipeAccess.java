package org.steelworks.ops.node.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.RecipeUse;
import org.steelworks.core.recipe.RecipeUse.Purpose;
import org.steelworks.core.recipe.RecipeUses;
import org.steelworks.data.clean.recipe.OperatorRecipeException;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.ops.jobs.files.RunDataFile;
import org.steelworks.ops.jobs.files.RunFolder;
import org.steelworks.ops.jobs.files.RunLicence;
import org.steelworks.ops.jobs.files.RunTokenizer;
import org.steelworks.ops.node.access.AccessRefused.Kind;

/**
 * Follows a recipe to every file, model and program that its job would use, including those that other files name. It opens a file
 * only after the file has passed the check.
 */
final class RecipeAccess {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path NO_FOLDER = Path.of("/nonexistent");
    private static final String ROWS = "examples/rows.json";
    private static final String PROMPT = "examples/prompt.json";
    /** A checkpoint, the folder of checkpoints, and the run. */
    private static final int RUN_LEVELS = 3;

    private final TokenAccess access;
    private final ReadAccess reads;
    private final Path dir;
    /** Runs that are checked already. The starting model of one may be a step of itself. */
    private final Set<Path> replayed = new HashSet<>();

    /** @param dir the job's folder, or null */
    RecipeAccess(TokenAccess access, Path dir) {
        this.access = access;
        this.reads = access.reads();
        this.dir = dir;
    }

    String text(Path file) {
        return parse("recipe", file, text -> {
            uses(text, file.toString(), file.getParent());
            return text;
        });
    }

    /** @return the folder against which the scheduler may resolve the recipe */
    Path require(String text, String name, Path folder) {
        try {
            List<RecipeUse> uses = uses(text, name, folder);
            // a hub name or a word of a command means a file if the folder has one, which would reveal that it exists
            boolean probes = uses.stream()
                    .anyMatch(use ->
                            !(use instanceof RecipeUse.File file) || file.hub().isPresent());
            // a folder that appears after this check, such as an upload, could supply such a file unchecked
            boolean usable = reads.target(folder).filter(Files::isDirectory).isPresent();
            Path base = probes && !usable ? NO_FOLDER : folder;
            for (RecipeUse use : base.equals(folder) ? uses : uses(text, name, base)) {
                require(use);
            }
            return base;
        } catch (RecipeException e) {
            throw new AccessRefused(Kind.INVALID, e.getMessage(), "Correct the recipe and try again");
        } catch (InvalidPathException e) {
            throw new AccessRefused(Kind.INVALID, "a path is not valid: " + e.getReason(), "Correct the path");
        }
    }

    private List<RecipeUse> uses(String text, String name, Path folder) {
        return RecipeUses.of(text, name, folder, this::parse);
    }

    private void require(RecipeUse use) {
        if (use instanceof RecipeUse.File file) {
            require(file);
        } else {
            access.requireProgram((RecipeUse.Program) use);
        }
    }

    private void require(RecipeUse.File use) {
        String key = use.key();
        Path path = use.path();
        if (use.hub().isPresent()
                && (path.startsWith(NO_FOLDER) || (reads.allows(path) && !Files.exists(StepName.folderOf(path))))) {
            access.requireHubModel(key, use.hub().get());
            return;
        }
        Runnable check =
                switch (use.purpose()) {
                    case DATA -> () -> reads.require(key, path);
                    case MODEL -> () -> model(key, withoutStep(key, path));
                    case FORKED_RUN -> () -> recordedRun(key, path, false);
                    case SCORED_MODEL -> () -> scoredModel(key, withoutStep(key, path));
                    case OPERATORS -> () -> operators(key, path);
                    case VERIFIED_RUN -> () -> recordedRun(key, path, true);
                    case HELD_CHECKPOINTS -> () -> heldCheckpoints(key, path);
                    case OUTPUT -> () -> access.writes().requireInside(key, path, dir);
                };
        check.run();
    }

    /** The path itself, or the run of {@code RUN@STEP}. A step is replayed, so everything that the run names is checked. */
    private Path withoutStep(String key, Path path) {
        // whether a folder exists is only revealed where the token may read
        Optional<StepName> step = StepName.of(path).filter(name -> reads.allows(name.run()));
        step.ifPresent(name -> recordedRun(key, name.run(), false));
        return step.map(StepName::run).orElse(path);
    }

    /** The tokenizer, the licence and the chat template of a checkpoint come from the run around it. */
    private void model(String key, Path path) {
        existing(key, path);
        if (PeftConfig.isIn(path)) {
            peftBase(key, path);
            return;
        }
        if (!Files.isDirectory(path) || Files.isRegularFile(path.resolve("config.json"))) {
            return;
        }
        checkpointBases(key, path);
        for (Path run : around(path)) {
            ifPresent(key, run.resolve(RunLicence.FOLDER));
            // the folder that a recipe names as its tokenizer may have any name
            if (run.equals(path.getParent()) || Files.exists(run.resolve(RunTokenizer.FOLDER))) {
                Stream.of(RunTokenizer.FOLDER, PROMPT, ROWS).forEach(name -> ifPresent(key, run.resolve(name)));
                if (Files.exists(run.resolve(ROWS)) && !Files.exists(run.resolve(PROMPT))) {
                    ifPresent(key, run.resolve(RunFolder.RECIPE));
                    access.requireRecordedModel(key, recorded(json(key, run.resolve(ROWS)), "start"));
                }
            }
        }
    }

    /** An adapter names its base model, which is read with it. */
    private void peftBase(String key, Path folder) {
        PeftConfig config;
        try {
            config = PeftConfig.read(folder);
        } catch (IOException | FormatException | IllegalArgumentException e) {
            throw new AccessRefused(
                    Kind.INVALID,
                    key + ": " + folder.resolve(PeftConfig.FILE)
                            + " is damaged, or has an option that is not supported",
                    "The cluster does not quote files. Check a copy with steel generate");
        }
        if (config.baseOnHub().isPresent()) {
            access.requireHubModel(key, config.baseOnHub().get());
        } else {
            // the job takes the first that exists, and the last if none does
            List<Path> paths = config.basePaths();
            existing(key, paths.stream().filter(Files::exists).findFirst().orElse(paths.get(paths.size() - 1)));
        }
    }

    /** So does each checkpoint of a LoRA run. */
    private void checkpointBases(String key, Path path) {
        try {
            List<CheckpointFolder> checkpoints = Files.exists(path.resolve(Manifest.FILE))
                    ? List.of(CheckpointFolder.open(new DirectoryStore(path), ""))
                    : CheckpointLocation.catalog(path).list().stream()
                            .filter(CheckpointCatalog.Listing::complete)
                            .map(CheckpointCatalog.Listing::checkpoint)
                            .toList();
            checkpoints.stream()
                    .filter(checkpoint -> checkpoint.manifest().facts().base() != null)
                    .map(checkpoint -> AdaptedModel.baseFolder(checkpoint))
                    .distinct()
                    .forEach(base -> access.requireRecordedModel(key, base));
        } catch (IOException | FormatException e) {
            throw invalid(key, path, "is damaged");
        }
    }

    private void scoredModel(String key, Path path) {
        model(key, path);
        for (Path folder : around(path)) {
            boolean holdsCheckpoints = folder.equals(path)
                    ? Files.isDirectory(folder.resolve(CheckpointLocation.FOLDER))
                    : path.startsWith(folder.resolve(CheckpointLocation.FOLDER));
            boolean exported = Files.isRegularFile(path.resolve("config.json"))
                    && !path.getFileName().toString().startsWith("step-");
            if (holdsCheckpoints || (!exported && Files.exists(folder.resolve(RunFolder.RECIPE)))) {
                access.writes().requireRun(key, folder);
            }
        }
    }

    private void heldCheckpoints(String key, Path path) {
        reads.require(key, path);
        if (path.endsWith(CheckpointLocation.FOLDER)) {
            access.writes().requireRun(key, path.getParent());
        }
    }

    private void operators(String key, Path file) {
        parse(key, file, text -> OperatorRecipeReader.namedModels(file.toString(), text))
                .forEach(model -> reads.require(key, model));
        ifPresent(key, file.resolveSibling("models"));
    }

    /**
     * A replay runs the recipe in the run's folder, with its reward command and the data that was added later.
     *
     * @param writes whether the job adds files to that folder
     */
    void recordedRun(String key, Path run, boolean writes) {
        existing(key, run);
        if (writes) {
            access.writes().requireRun(key, run);
        }
        if (!replayed.add(run)) {
            return;
        }
        for (RecipeUse use : parse(key, run.resolve(RunFolder.RECIPE), text -> uses(text, RunFolder.RECIPE, run))) {
            String inner = key + ": " + use.key();
            if (use instanceof RecipeUse.Program program) {
                access.requireProgram(new RecipeUse.Program(inner, program.written(), program.resolved()));
            } else if (use instanceof RecipeUse.File file && file.purpose() != Purpose.FORKED_RUN) {
                if (file.purpose() == Purpose.VERIFIED_RUN) {
                    throw invalid(key, run, "is a verification, not a training run");
                }
                Purpose purpose = file.purpose() == Purpose.OUTPUT ? Purpose.HELD_CHECKPOINTS : file.purpose();
                require(new RecipeUse.File(inner, purpose, file.path(), file.hub()));
            }
        }
        if (Files.exists(run.resolve(ROWS))) {
            JsonNode made = json(key, run.resolve(ROWS));
            access.requireRecordedModel(key, recorded(made, "start"));
            access.requireRecordedModel(key, recorded(made, "tokenizer"));
            made.findValuesAsText("folder")
                    .forEach(rows -> reads.require(key, run.resolve(ROWS).resolveSibling(rows)));
        }
        addedData(key, run);
    }

    private void addedData(String key, Path run) {
        DataRecord record;
        try {
            record = RunDataFile.read(run);
        } catch (IOException e) {
            throw invalid(key, run.resolve(RunDataFile.FILE), "is damaged");
        }
        if (record != null) {
            record.additions().stream()
                    .flatMap(addition -> addition.paths().stream())
                    .forEach(path -> reads.require(key, Path.of(path).toAbsolutePath()));
        }
    }

    private static List<Path> around(Path path) {
        return Stream.iterate(path, Objects::nonNull, Path::getParent)
                .limit(RUN_LEVELS)
                .toList();
    }

    private static Path recorded(JsonNode made, String field) {
        return Path.of(made.path(field).asText()).toAbsolutePath();
    }

    private void ifPresent(String key, Path path) {
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            reads.require(key, path);
        }
    }

    /** A file that can name other files must exist now: one that appeared later would not have been checked. */
    private void existing(String key, Path path) {
        reads.require(key, path);
        if (!Files.exists(path)) {
            throw new AccessRefused(
                    Kind.MISSING,
                    key + ": there is no " + path + " on this node",
                    "Correct the path. Nothing was submitted");
        }
    }

    private JsonNode json(String key, Path file) {
        reads.require(key, file);
        try {
            return JSON.readTree(file.toFile());
        } catch (IOException e) {
            throw invalid(key, file, "is damaged");
        }
    }

    /** Parses a file that the caller did not send, so the parser's message, which quotes the file, is dropped. */
    private <T> T parse(String key, Path file, Function<String, T> parser) {
        existing(key, file);
        try {
            if (!Files.isRegularFile(file) || Files.size(file) > RecipeReader.MAX_BYTES) {
                throw invalid(key, file, "is not a file of at most " + RecipeReader.MAX_BYTES + " bytes");
            }
            return parser.apply(Files.readString(file));
        } catch (IOException e) {
            throw invalid(key, file, "cannot be read as UTF-8 text");
        } catch (RecipeException | OperatorRecipeException | InvalidPathException e) {
            throw invalid(key, file, "is not a valid recipe");
        }
    }

    private static AccessRefused invalid(String key, Path file, String what) {
        return new AccessRefused(
                Kind.INVALID,
                key + ": " + file + " " + what,
                "The cluster does not quote files. Check a copy with steel config validate, or with steel prepare for operators");
    }
}
