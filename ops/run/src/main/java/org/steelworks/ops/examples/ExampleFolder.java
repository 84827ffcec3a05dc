package org.steelworks.ops.examples;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubName;

/** Writes a starter folder for fine-tuning: example data, a recipe for each method, and a pipeline that chains them. */
public final class ExampleFolder {
    private static final List<String> RECIPES = List.of("sft.yaml", "dpo.yaml", "grpo.yaml", "pipeline.yaml");

    private static final String REWARD_SCRIPT = "reward.py";

    private ExampleFolder() {}

    /**
     * Writes the folder for a local model.
     *
     * @param model the initial model of the first recipe
     * @return the recipe files
     * @throws FileAlreadyExistsException if a recipe exists, since the user may have edited it
     */
    public static List<Path> write(Path dir, Path model) throws IOException {
        Path initialModel = dir.toAbsolutePath()
                .normalize()
                .relativize(model.toAbsolutePath().normalize());
        return writeAll(dir, initialModel.toString());
    }

    /** Writes the folder for a hub model. */
    public static List<Path> write(Path dir, HubName model) throws IOException {
        return writeAll(dir, model.toString());
    }

    /**
     * Writes the café orders of the fine-tuning guide and their reward program, and returns the files.
     *
     * @throws FileAlreadyExistsException if one of them exists
     */
    public static List<Path> writeOrders(Path dir) throws IOException {
        List<Path> files = Stream.of("orders.csv", "corrections.jsonl", "corrections-test.jsonl", REWARD_SCRIPT)
                .map(dir::resolve)
                .toList();
        requireNew(files);
        Files.createDirectories(dir);
        CafeOrders.write(dir, QuickstartCorpus.DEFAULT_SEED);
        Files.writeString(dir.resolve(REWARD_SCRIPT), readResource(REWARD_SCRIPT));
        return files;
    }

    static void requireNew(List<Path> files) throws FileAlreadyExistsException {
        for (Path file : files) {
            if (Files.exists(file)) {
                throw new FileAlreadyExistsException(file + ": already exists; remove it, or name another folder");
            }
        }
    }

    private static List<Path> writeAll(Path dir, String initialModel) throws IOException {
        List<Path> recipes = RECIPES.stream().map(dir::resolve).toList();
        requireNew(recipes);
        Files.createDirectories(dir);
        ChatExamples.write(dir, QuickstartCorpus.DEFAULT_SEED);
        List<Path> paths = new ArrayList<>();
        for (Path recipe : recipes) {
            Files.writeString(
                    recipe, readResource(recipe.getFileName().toString()).replace("@MODEL@", initialModel));
            paths.add(recipe);
        }
        return paths;
    }

    static String readResource(String name) throws IOException {
        try (InputStream in = ExampleFolder.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
