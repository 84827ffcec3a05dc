package org.steelworks.ops.run.tokens;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.run.recipe.SettingsRule.Warning;
import org.steelworks.ops.run.recipe.StartingModel;

/**
 * Reads the tokenizers of a run and of the teacher that its recipe names, and applies {@link TeacherTokenRule}. Each
 * method returns its warnings, and throws an {@link IOException} for another tokenizer. A run without a teacher passes.
 */
public final class TeacherTokens {
    private TeacherTokens() {}

    /** Checks a run whose tokenizer does not depend on shards: that of its recipe, or of the model that it fine-tunes. */
    public static List<Warning> check(RunSpec.Training run) throws IOException {
        if (run.teacherPath().isEmpty()) {
            return List.of();
        }
        return check(
                run,
                run.kind().isFineTuning()
                        ? Optional.of(StartingModel.of(run.model()).tokenizer())
                        : Optional.ofNullable(run.model().tokenizer()).map(Path::of));
    }

    /** @param tokenizer the folder of the run's tokenizer, if it has one */
    public static List<Warning> check(RunSpec.Training run, Optional<Path> tokenizer) throws IOException {
        return check(run, tokenizer, Optional.empty(), run.model().spec().vocabSize());
    }

    /** Checks a pretraining run, whose tokens its shards have decided. */
    static List<Warning> check(RunSpec.Training run, TokenDescription tokens) throws IOException {
        return check(
                run,
                Optional.ofNullable(tokens.tokenizer()).map(Path::of),
                Optional.of(tokens.tokenizerDigest()),
                tokens.size());
    }

    /** @param ids the number of token ids, for a run without a tokenizer */
    private static List<Warning> check(RunSpec.Training run, Optional<Path> tokenizer, Optional<String> digest, int ids)
            throws IOException {
        if (run.teacherPath().isEmpty()) {
            return List.of();
        }
        String path = run.teacherPath().get();
        Optional<KnownTokenizer> student =
                tokenizer.isEmpty() ? Optional.empty() : Optional.of(KnownTokenizer.read(tokenizer.get()));
        TokenSources.Start teacher = TokenSourceReader.start(path, student)
                .orElseGet(() -> new TokenSources.Start(
                        path,
                        run.train().distill().orElseThrow().teacher(),
                        new TokenSources.StartTokenizer.Unknown(),
                        List.of()));
        return TeacherTokenRule.check(
                        teacher,
                        new TeacherTokenRule.Student(
                                student,
                                digest,
                                student.map(known -> Math.min(
                                                known.largestId() + 1,
                                                run.model().spec().vocabSize()))
                                        .orElse(ids)))
                .map(problem -> new Warning(
                        FixedRecipeKeys.TEACHER, problem, "Make sure that both models know the tokens of the data"))
                .stream()
                .toList();
    }
}
