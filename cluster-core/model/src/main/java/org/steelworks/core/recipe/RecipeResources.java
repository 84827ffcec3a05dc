package org.steelworks.core.recipe;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.RecipeResource.Purpose;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ValueType;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;

/** Lists the paths and programs that a recipe and its stages refer to, without accessing files or the hub. */
public final class RecipeResources {
    /**
     * The purpose of each {@link PathTypes.PathType} key. Every such key needs an entry, because the type does not
     * distinguish inputs from outputs.
     */
    private static final Map<String, Purpose> PURPOSE_BY_KEY = Map.of(
            "checkpoint.dir", Purpose.OUTPUT,
            "prepare.out", Purpose.OUTPUT,
            "prepare.recipe", Purpose.OPERATORS,
            "eval.data", Purpose.DATA,
            "fork.run", Purpose.FORKED_RUN,
            "verify.run", Purpose.VERIFIED_RUN,
            "verify.checkpoints", Purpose.HELD_CHECKPOINTS);

    /** Reads pipeline stages that are defined in separate files. */
    @FunctionalInterface
    public interface StageFileReader {
        /** Gives the text of a file to {@code parser} and returns its result, or throws if the file may not be read. */
        RunKind read(String key, Path file, Function<String, RunKind> parser);
    }

    private final StageFileReader stageFileReader;
    private final List<RecipeResource> resources = new ArrayList<>();

    private RecipeResources(StageFileReader stageFileReader) {
        this.stageFileReader = stageFileReader;
    }

    /**
     * Returns the referenced resources in key declaration order.
     *
     * @param name the recipe's name in error messages
     * @param folder the base for relative paths
     * @throws RecipeException if a key is unknown, missing or of the wrong type
     */
    public static List<RecipeResource> of(String text, String name, Path folder, StageFileReader stageFileReader) {
        RecipeResources collector = new RecipeResources(stageFileReader);
        collector.add(RecipeReader.parse(text, name), name, folder, "", false);
        return List.copyOf(collector.resources);
    }

    /**
     * Returns the resources that {@code key=value} options refer to.
     *
     * @throws RecipeException if a key is unknown or a value has the wrong type
     */
    public static List<RecipeResource> ofOptions(List<String> options, Path folder) {
        RecipeValues values = new RecipeValues("the options");
        values.addOptions(options);
        RecipeResources collector = new RecipeResources((key, file, parser) -> {
            throw new IllegalArgumentException("an option cannot name the file of " + key);
        });
        for (RecipeKey key : RecipeKeys.all()) {
            YamlValue rawValue = values.rawValue(key.path());
            Object value = rawValue == null ? null : values.read(key, folder);
            if (value != null) {
                collector.addKey(key.path(), key, value, rawValue, folder);
            }
        }
        values.throwIfInvalid();
        return List.copyOf(collector.resources);
    }

    /** @param inheritsModel whether it is a stage that starts from the model of an earlier one */
    private RunKind add(YamlValue root, String name, Path folder, String prefix, boolean inheritsModel) {
        if (!prefix.isEmpty()) {
            RecipeReader.requireValidStageKind(root);
        }
        RecipeValues values = RecipeReader.values(root, name, folder, Overrides.none(), inheritsModel);
        RunKind kind = values.kind();
        for (RecipeKey key : RecipeKeys.all()) {
            Object value = values.get(key.path());
            if (key.kinds().contains(kind) && value != null) {
                if (key.type() instanceof ListTypes.Stages) {
                    addStages((List<?>) value, name, folder);
                } else {
                    addKey(prefix + key.path(), key, value, values.rawValue(key.path()), folder);
                }
            }
        }
        return kind;
    }

    private void addStages(List<?> stages, String name, Path folder) {
        boolean hasEarlierTrainingStage = false;
        for (int i = 0; i < stages.size(); i++) {
            String key = RecipeKeys.STAGES + "." + (i + 1);
            boolean inheritsModel = hasEarlierTrainingStage;
            try {
                if (stages.get(i) instanceof YamlValue.Scalar path) {
                    Path file = folder.resolve(path.text()).toAbsolutePath().normalize();
                    Function<String, RunKind> parser = text -> add(
                            RecipeReader.parse(text, path.text()),
                            path.text(),
                            file.getParent(),
                            key + ".",
                            inheritsModel);
                    hasEarlierTrainingStage |=
                            stageFileReader.read(key, file, parser).trains();
                } else {
                    hasEarlierTrainingStage |= add((YamlValue) stages.get(i), name, folder, key + ".", inheritsModel)
                            .trains();
                }
            } catch (RecipeException e) {
                throw RecipeReader.inStage(i + 1, e);
            }
        }
    }

    private void addKey(String name, RecipeKey key, Object value, YamlValue rawValue, Path folder) {
        ValueType type = key.type();
        if (type instanceof PathTypes.ModelRefType model && model.isStage(value)) {
            return;
        }
        if (type instanceof PathTypes.ModelRefType && S3Url.isUrl(value.toString())) {
            addPath(name, Purpose.MODEL, value.toString());
        } else if (type instanceof PathTypes.ModelRefType) {
            String text = ((YamlValue.Scalar) rawValue).text();
            Purpose purpose = key.path().equals("eval.model") ? Purpose.SCORED_MODEL : Purpose.MODEL;
            resources.add(
                    new RecipeResource.File(name, purpose, folder.resolve(text).normalize(), HubName.parse(text)));
        } else if (type instanceof PathTypes.PathType path) {
            if (!path.keywords().contains((String) value)) {
                Purpose purpose = Optional.ofNullable(PURPOSE_BY_KEY.get(key.path()))
                        .orElseThrow(() -> new IllegalStateException("the key " + key.path() + " has no purpose"));
                addPath(name, purpose, (String) value);
            }
        } else if (type instanceof PathTypes.Command && rawValue instanceof YamlValue.Sequence arguments) {
            if (!arguments.values().isEmpty()) {
                resources.add(new RecipeResource.Program(
                        name,
                        arguments.values().stream()
                                .map(argument -> ((YamlValue.Scalar) argument).text())
                                .toList(),
                        ((List<?>) value).stream().map(String.class::cast).toList()));
            }
        } else if (key.path().equals(FixedRecipeKeys.ENVIRONMENT_URL)) {
            resources.add(new RecipeResource.Environment(name, (String) value));
        } else if (key.path().equals(TrackKeys.MLFLOW)) {
            resources.add(new RecipeResource.Tracker(name, (String) value));
        } else if (type instanceof PathTypes.StorageUrl) {
            resources.add(new RecipeResource.S3Location(name, (S3Url) value, true));
        } else if (value instanceof List<?> elements) {
            for (Object element : elements) {
                if (element instanceof ShardSource shards) {
                    addPath(name, Purpose.DATA, shards.path());
                } else if (element instanceof ExamplesSpec.Source examples) {
                    addPath(name, Purpose.DATA, examples.path());
                } else if (type instanceof PathTypes.Paths) {
                    addPath(name, Purpose.DATA, (String) element);
                }
            }
        }
    }

    private void addPath(String key, Purpose purpose, String path) {
        if (HubData.isUrl(path)) {
            resources.add(new RecipeResource.HubDataset(key, HubData.parse(path).name()));
            return;
        }
        resources.add(
                S3Url.isUrl(path)
                        ? new RecipeResource.S3Location(key, S3Url.parse(path), purpose == Purpose.OUTPUT)
                        : new RecipeResource.File(key, purpose, Path.of(path), Optional.empty()));
    }
}
