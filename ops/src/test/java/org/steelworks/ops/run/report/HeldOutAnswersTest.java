package org.steelworks.ops.run.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.cli.finetune.TinyReasoner;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ReasoningTags;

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
                .map(answer -> new ExampleSplit.Question(
                        List.of(new ChatMessage("user", answer.endsWith("ok") ? "1?" : "2?")), answer))
                .toList();

        HeldOutAnswers answers = HeldOutAnswers.generateBeforeTraining(
                model, run, ModelDevice.cpu(1), questions, Double.POSITIVE_INFINITY);

        assertThat(answers.scored()).isTrue();
        assertThat(answers.exactMatches(questions)).isEqualTo(2);
        List<ExampleSplit.Question> onePrompt = questions.stream()
                .map(question -> new ExampleSplit.Question(questions.get(0).prompt(), question.answer()))
                .toList();
        assertThat(answers.exactMatches(onePrompt))
                .as("rows with one prompt share their references")
                .isEqualTo(3);
        assertThat(answers.answers().get(0).text()).startsWith(expectedPrefix);
    }

    /** A student gets its teacher's format in this way. */
    @Test
    void shouldThinkInTheRunsFormatIfTheStartingModelCannot(@TempDir Path folder) throws Exception {
        TinyReasoner.write(folder.resolve("format"), true, false);
        Path model = TinyReasoner.write(folder.resolve("model"), true, false);
        Files.writeString(
                model.resolve("chat_template.jinja"), "{% for m in messages %}{{ m.content }}<|im_end|>{% endfor %}");
        Files.writeString(folder.resolve("rows.csv"), "question,answer\n1?,<think>Hm.</think>ok\n");
        String recipe = "{kind: sft, model: {init: model, tokenizer: format}, train: {global_batch: 1, micro_batch: 1},"
                + " data: {train: [{path: rows.csv}], validation: [{path: rows.csv}], thinking: 'on'}}";
        RunSpec.Training run = RunRecipes.reader()
                .read(recipe, "recipe", folder, Overrides.none())
                .training();

        HeldOutAnswers before = HeldOutAnswers.generateBeforeTraining(
                model,
                run,
                ModelDevice.cpu(1),
                ExampleSplit.questions(run.examples(), run.kind()),
                Double.POSITIVE_INFINITY);

        assertThat(before.answers().get(0).text()).contains(TinyReasoner.REASONING);
    }

    @Test
    void shouldCompareTwoModelsOnPreferencePairs(@TempDir Path folder) throws Exception {
        String template = "{% for m in messages %}{{ m.role }}:{{ m.content }}<|im_end|>{% endfor %}"
                + "{% if add_generation_prompt %}assistant:{% endif %}";
        Path saysNo = ScriptedModel.write(folder.resolve("model"), template, Set.of(), List.of("no"));
        Path saysOk = ScriptedModel.write(folder.resolve("tuned"), template, Set.of(), List.of("ok"));
        Files.writeString(folder.resolve("rows.csv"), "prompt,chosen,rejected\n1,ok,no\n2,ok,no\n3,no,ok\n4,ok,no\n");
        String recipe = "{kind: dpo, model: {init: model}, train: {global_batch: 1, micro_batch: 1},"
                + " data: {train: [{path: rows.csv}], validation: [{path: rows.csv}]}}";
        RunSpec.Training run = RunRecipes.reader()
                .read(recipe, "recipe", folder, Overrides.none())
                .training();
        List<ExampleSplit.Question> questions = ExampleSplit.questions(run.examples(), run.kind());
        String stored = Mappers.JSON.writeValueAsString(HeldOutAnswers.generateBeforeTraining(
                saysNo, run, ModelDevice.cpu(1), questions, Double.POSITIVE_INFINITY));
        HeldOutAnswers before = Mappers.JSON.readValue(stored, HeldOutAnswers.class);

        TaskReport report = TaskReport.of(
                run,
                questions,
                before,
                before.generateAfterTraining(saysOk, run, ModelDevice.cpu(1), questions),
                Optional.empty());

        assertThat(report.lines().get(0)).containsSubsequence("prefers chosen", "25.0 %", "75.0 %");
        assertThat(report.json().path("reward_accuracy").asDouble()).isEqualTo(0.75);
    }

    @ParameterizedTest
    @CsvSource({
        "false, true, false, true",
        "false, true, true, false",
        "false, false, false, false",
        "true, false, false, true"
    })
    void shouldWarnOfAStudentThatDoesNotEnd(boolean isShort, boolean teacherEnds, boolean studentEnds, boolean warns) {
        Function<Boolean, HeldOutAnswers> answers = ended -> new HeldOutAnswers(
                isShort,
                8,
                List.of(new HeldOutAnswers.Answer(0, "y", 8, 1, ended)),
                List.of(),
                null,
                Map.of(),
                ReasoningTags.ANGLE,
                null);

        BeforeAndAfter result = new BeforeAndAfter(
                BeforeAndAfter.Score.LOSS,
                2,
                1,
                List.of(),
                answers.apply(false),
                answers.apply(studentEnds),
                Optional.of(answers.apply(teacherEnds)));

        assertThat(result.endWarning().isPresent()).isEqualTo(warns);
    }
}
