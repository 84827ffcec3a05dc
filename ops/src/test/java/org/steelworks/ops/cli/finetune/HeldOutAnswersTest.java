package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.cli.TinyReasoner;
import org.steelworks.ops.run.files.RunRecipes;
import org.steelworks.text.chat.ChatMessage;

class HeldOutAnswersTest {
    @ParameterizedTest
    @CsvSource({"false, auto, <think>", "true, on, <think>", "true, off, ok"})
    void shouldMatchAnswersWithoutTheirReasoning(
            boolean templateOpensThinkTag, String thinking, String expectedPrefix, @TempDir Path folder)
            throws Exception {
        Path model = TinyReasoner.write(folder.resolve("model"), templateOpensThinkTag, false);
        Files.writeString(folder.resolve("rows.csv"), "question,answer\n1?,ok\n");
        String recipe = "{kind: sft, model: {init: model}, data: {train: [{path: rows.csv}], thinking: " + thinking
                + "}, train: {global_batch: 1, micro_batch: 1}}";
        RunSpec.Training run = RunRecipes.reader()
                .read(recipe, "recipe", folder, Overrides.none())
                .training();
        String reasoning = "<think>" + "Hm. ".repeat(40) + "</think>\n\n";
        List<ExampleSplit.Question> questions = Stream.of("ok", reasoning + "ok", reasoning + "n")
                .map(answer -> new ExampleSplit.Question(List.of(new ChatMessage("user", "1?")), answer))
                .toList();

        HeldOutAnswers answers = HeldOutAnswers.generateBeforeTraining(
                model, run, ModelDevice.cpu(1), questions, Double.POSITIVE_INFINITY);

        assertThat(answers.scored()).isTrue();
        assertThat(answers.exactMatches(questions)).isEqualTo(2);
        assertThat(answers.answers().get(0).text()).startsWith(expectedPrefix);
    }
}
