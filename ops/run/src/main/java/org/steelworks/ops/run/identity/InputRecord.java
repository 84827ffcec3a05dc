package org.steelworks.ops.run.identity;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;

/**
 * A fine-tuning run's {@code examples/inputs.json}: the digests of the inputs that the run keeps no copy of. It is
 * written before the encoded examples are complete, and forks, mirrors and standby nodes get it with them. Blocks on
 * disk I/O.
 *
 * @param digests by the keys of {@link FixedRecipeKeys#inputs}. That of the reward program is the latest one
 * @param rewardChangedAfter the run's last step when the reward program last changed, or null
 * @param rewardChangedIn the chapter that this change ends, or null
 */
public record InputRecord(
        Map<String, String> digests,
        @Nullable Long rewardChangedAfter,
        @Nullable Long rewardChangedIn) {
    private static final String FOLDER = "examples";
    private static final String FILE = "inputs.json";
    private static final InputRecord EMPTY = new InputRecord(Map.of(), null, null);

    public InputRecord {
        digests = new TreeMap<>(digests);
    }

    /** @param reference the folder of {@code dpo.reference}, if the recipe names one */
    public static InputRecord of(RunSpec.Training spec, Optional<Path> reference) {
        ContentDigests contents = new ContentDigests();
        Map<String, Optional<String>> found = new TreeMap<>();
        List<ExamplesSpec.Source> train = spec.examples().train();
        for (int i = 0; i < train.size(); i++) {
            found.put(
                    FixedRecipeKeys.sourceKey(FixedRecipeKeys.TRAIN_DATA, i),
                    contents.trainingExamples(train.get(i).path()));
        }
        List<ExamplesSpec.Source> validation = spec.examples().validation();
        for (int i = 0; i < validation.size(); i++) {
            found.put(
                    FixedRecipeKeys.sourceKey(FixedRecipeKeys.VALIDATION_DATA, i),
                    contents.validationExamples(validation.get(i).path()));
        }
        found.put(FixedRecipeKeys.REFERENCE, reference.map(Path::toString).flatMap(contents::weights));
        if (spec.kind().hasRewards()) {
            found.put(
                    FixedRecipeKeys.REWARD_COMMAND,
                    contents.program(spec.traits().rewardCommand()).digest());
        }
        Map<String, String> digests = new TreeMap<>();
        found.forEach((key, digest) -> digest.ifPresent(known -> digests.put(key, known)));
        return new InputRecord(digests, null, null);
    }

    /** Reads a run's record. Runs of earlier releases have none, and any run can resume without it. */
    public static InputRecord read(Path run) {
        Path file = run.resolve(FOLDER).resolve(FILE);
        try {
            return Files.isRegularFile(file)
                    ? Objects.requireNonNullElse(JSON.readValue(file.toFile(), InputRecord.class), EMPTY)
                    : EMPTY;
        } catch (IOException e) {
            LoggerFactory.getLogger(InputRecord.class).warn("{} cannot be read and is ignored", file, e);
            return EMPTY;
        }
    }

    public Optional<String> digest(String key) {
        return Optional.ofNullable(digests.get(key));
    }

    public InputRecord withReward(String digest, @Nullable Long changedAfter, @Nullable Long changedIn) {
        Map<String, String> updated = new TreeMap<>(digests);
        updated.put(FixedRecipeKeys.REWARD_COMMAND, digest);
        return new InputRecord(updated, changedAfter, changedIn);
    }

    /** Replaces the file atomically, so a fork never changes the file that it shares with its parent. */
    public void write(Path run) throws IOException {
        new AtomicPublish(new DirectoryStore(run))
                .file(FOLDER, FILE, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(this));
    }
}
