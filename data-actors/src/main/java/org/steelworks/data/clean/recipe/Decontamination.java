package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.steelworks.data.clean.ModelFile;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.contamination.DecontaminationFilter;
import org.steelworks.data.clean.contamination.Question;
import org.steelworks.data.clean.recipe.OperatorRecipeReader.RecipeFile;
import org.steelworks.data.read.input.SkippedFiles;

/**
 * The benchmarks whose questions a job looks for.
 *
 * @param paths absolute paths of files and folders; empty if the job looks for none
 * @param common the result of {@link DecontaminationFilter#commonIn}. It follows from the inputs and the benchmarks, so
 *     it is not part of the digest.
 */
public record Decontamination(List<String> paths, List<String> common) {
    public static final Decontamination NONE = new Decontamination(List.of(), List.of());

    public Decontamination {
        paths = List.copyOf(paths);
        common = List.copyOf(common);
    }

    public static Decontamination of(List<Path> benchmarks) {
        return new Decontamination(
                benchmarks.stream()
                        .map(path -> path.toAbsolutePath().normalize().toString())
                        .distinct()
                        .toList(),
                List.of());
    }

    /**
     * Adds the filter before a recipe's deduplicators, so that a dropped document cannot displace a clean near copy.
     * The benchmarks' files count as its model files.
     *
     * @throws OperatorRecipeException if a benchmark cannot be read
     */
    RecipeFile addTo(RecipeFile file) {
        if (paths.isEmpty()) {
            return file;
        }
        QuestionSource source = ServiceLoader.load(QuestionSource.class, QuestionSource.class.getClassLoader())
                .findFirst()
                .orElseThrow(
                        () -> new IllegalStateException("no reader of benchmarks is on the class path: build again"));
        ModelStamps stamps = new ModelStamps();
        SkippedFiles notes = new SkippedFiles();
        List<Question> questions = new ArrayList<>();
        List<LoadedModelFile> files;
        try {
            for (String path : paths) {
                questions.addAll(source.read(Path.of(path), stamps::add, notes));
            }
            files = stamps.read();
        } catch (IOException | IllegalArgumentException e) {
            throw new OperatorRecipeException("cannot decontaminate", 0, e.getMessage());
        }
        OperatorRecipe recipe = file.recipe();
        List<Operator> operators = new ArrayList<>(recipe.operators());
        operators.add(
                operators.size() - recipe.deduplicators().size(),
                new DecontaminationFilter(questions, common, notes.summarize()));
        List<ModelFile> models = Stream.<ModelFile>concat(recipe.models().stream(), files.stream())
                .toList();
        // The paths give the benchmarks' names, which the report shows.
        String names = paths + "" + files.stream().map(ModelFile::path).toList();
        return new RecipeFile(
                new OperatorRecipe(recipe.name(), operators, models),
                file.unusedKeys(),
                RecipeDigest.of(file.digest() + names, files),
                List.of());
    }
}
