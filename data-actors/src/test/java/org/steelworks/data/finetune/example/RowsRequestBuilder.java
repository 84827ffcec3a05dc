package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ExamplesSpec.LossScope;
import org.steelworks.core.spec.ExamplesSpec.OverlengthPolicy;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.Thinking;
import org.steelworks.text.tokens.Tokenizer;

/** A mutable builder of a recipe's data section, for tests. */
final class RowsRequestBuilder {
    /** The bundled quickstart tokenizer. */
    static final Path TOKENIZER = Path.of("src/main/resources/quickstart/tokenizer");

    Path tokenizer = TOKENIZER;
    RunKind kind = RunKind.SFT;
    LossScope lossScope = LossScope.ANSWERS;
    int maxLength = 128;
    double validationFraction;
    String format = "auto";
    String template = "qwen";
    String specialTokenPolicy = "text";
    OverlengthPolicy overlengthPolicy = OverlengthPolicy.DROP;
    Map<FieldRole, String> fields = Map.of();
    boolean packed;
    ExamplesSpec.OnPolicy onPolicy;
    double maxInvalidFraction = 0.05;
    AnswerKeyRule answerKeyRule = AnswerKeyRule.NONE;
    List<String> rewardCommand = List.of();
    final List<Path> validation = new ArrayList<>();

    RowsRequest build(Path... train) {
        ObjectiveSpec.Grpo grpo = new ObjectiveSpec.Grpo(
                4,
                maxLength,
                16,
                1,
                1,
                0.2,
                0,
                0,
                true,
                ObjectiveSpec.Mean.TOKEN,
                "gsm8k",
                rewardCommand,
                false,
                false);
        return new RowsRequest(
                new ExamplesSpec(
                        sources(List.of(train)),
                        sources(validation),
                        validationFraction,
                        format,
                        fields,
                        template,
                        null,
                        Thinking.AUTO,
                        specialTokenPolicy,
                        overlengthPolicy,
                        packed,
                        maxInvalidFraction,
                        1,
                        onPolicy),
                kind == RunKind.GRPO ? new ObjectiveSpec(0, grpo) : RecipeReader.objective(kind, List.of()),
                maxLength,
                tokenizer,
                answerKeyRule);
    }

    private List<ExamplesSpec.Source> sources(List<Path> paths) {
        return paths.stream()
                .map(path -> new ExamplesSpec.Source(path.toString(), 1, lossScope))
                .toList();
    }

    /** Uses a copy of the project's tokenizer that has this chat template. */
    void useTemplate(Path folder, String jinja) throws IOException {
        tokenizer = Files.createDirectories(folder.resolve("tokenizer"));
        for (String name : List.of("tokenizer.json", "tokenizer_config.json")) {
            Files.write(tokenizer.resolve(name), Files.readAllBytes(TOKENIZER.resolve(name)));
        }
        Files.writeString(tokenizer.resolve("chat_template.jinja"), jinja);
        template = "model";
    }

    /** Encodes all examples of the files. */
    List<ExamplePreview.Sample> samples(Path... train) throws IOException {
        List<ExamplePreview.Sample> samples = new ArrayList<>();
        try (Tokenizer loadedTokenizer = Tokenizer.open(tokenizer)) {
            new ExamplePreview(build(train)).forEach(loadedTokenizer, samples::add);
        }
        return samples;
    }

    /** Decodes a row, with brackets around the tokens that contribute to the loss. */
    String text(int[] row) throws IOException {
        try (Tokenizer loadedTokenizer = Tokenizer.open(tokenizer)) {
            return text(loadedTokenizer, row);
        }
    }

    static String text(Tokenizer loadedTokenizer, int[] row) {
        StringBuilder text = new StringBuilder();
        int from = 0;
        while (from < row.length && !MarkedToken.isPadding(row[from])) {
            boolean isTarget = MarkedToken.isTarget(row[from]);
            int to = from;
            while (to < row.length && !MarkedToken.isPadding(row[to]) && MarkedToken.isTarget(row[to]) == isTarget) {
                to++;
            }
            String piece = loadedTokenizer.decode(
                    Arrays.stream(row, from, to).map(MarkedToken::id).toArray(), false);
            text.append(isTarget ? "[" + piece + "]" : piece);
            from = to;
        }
        return text.toString();
    }

    static Path writeFile(Path folder, String name, String... lines) throws IOException {
        return Files.write(folder.resolve(name), List.of(lines), StandardCharsets.UTF_8);
    }
}
