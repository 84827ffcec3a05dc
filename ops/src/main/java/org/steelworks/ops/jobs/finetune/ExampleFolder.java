package org.steelworks.ops.jobs.finetune;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.hub.HubName;
import org.steelworks.ops.jobs.corpus.ChatExamples;
import org.steelworks.ops.jobs.corpus.QuickstartCorpus;

/** A folder in which a newcomer tries fine-tuning: examples, a recipe for each way to learn from them, and one for all of them in a row. */
public final class ExampleFolder {
    private static final List<String> RECIPES = List.of("sft.yaml", "dpo.yaml", "grpo.yaml", "pipeline.yaml");

    private ExampleFolder() {}

    /**
     * Writes it.
     *
     * @param model that the first recipe begins with
     * @return the recipes
     * @throws FileAlreadyExistsException where one of them is there, maybe changed
     */
    public static List<Path> write(Path dir, Path model) throws IOException {
        Path start = dir.toAbsolutePath()
                .normalize()
                .relativize(model.toAbsolutePath().normalize());
        return written(dir, start.toString());
    }

    /** The same for a model on a hub. */
    public static List<Path> write(Path dir, HubName model) throws IOException {
        return written(dir, model.toString());
    }

    private static List<Path> written(Path dir, String start) throws IOException {
        List<Path> recipes = RECIPES.stream().map(dir::resolve).toList();
        for (Path recipe : recipes) {
            if (Files.exists(recipe)) {
                throw new FileAlreadyExistsException(recipe + ": already exists; remove it, or name another folder");
            }
        }
        Files.createDirectories(dir);
        ChatExamples.write(dir, QuickstartCorpus.DEFAULT_SEED);
        List<Path> written = new ArrayList<>();
        for (Path recipe : recipes) {
            Files.writeString(recipe, text(recipe.getFileName().toString()).replace("@MODEL@", start));
            written.add(recipe);
        }
        return written;
    }

    private static String text(String name) throws IOException {
        try (InputStream in = ExampleFolder.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
