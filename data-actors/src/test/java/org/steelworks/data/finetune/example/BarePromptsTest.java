package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;

/** The examples of a student that samples its own answers. */
class BarePromptsTest {
    private static final String PROMPT = "{\"prompt\": \"Why?\"}";
    private static final String ANSWERED = "{\"prompt\": \"How?\", \"response\": \"So.\"}";
    private static final String TURNS = "{\"messages\": [{\"role\": \"user\", \"content\": \"A?\"},"
            + " {\"role\": \"assistant\", \"content\": \"B.\", \"reasoning_content\": \"Hm.\"},"
            + " {\"role\": \"user\", \"content\": \"C?\"}";

    /** Opens the reasoning in the generation prompt, and drops that of earlier answers. */
    private static final String REASONING_TEMPLATE = "{% for m in messages %}<|im_start|>{{ m.role }}\n"
            + "{% if m.role == 'assistant' and loop.last %}<think>\n{{ m.reasoning_content }}\n</think>\n{% endif %}"
            + "{{ m.content }}<|im_end|>\n{% endfor %}"
            + "{% if add_generation_prompt %}<|im_start|>assistant\n<think>\n{% endif %}";

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    @BeforeEach
    void sampleEveryAnswer() {
        requests.onPolicy = new ExamplesSpec.OnPolicy(1, 64);
        requests.maxLength = 256;
    }

    private Path file(String... rows) throws IOException {
        return RowsRequestBuilder.writeFile(folder, "rows.jsonl", rows);
    }

    private int[] lastSample(String row) throws IOException {
        List<ExamplePreview.Sample> samples = requests.samples(file(row));
        return samples.get(samples.size() - 1).rows().get(0);
    }

    private RowsReport write(String... rows) throws IOException {
        return ExampleRows.write(
                requests.build(file(rows)),
                DataSpec.Order.PERMUTED,
                Files.createTempDirectory(folder, "out"),
                null,
                RowsProgress.NONE);
    }

    @Test
    void shouldKeepOnlyThePromptIfTheAnswerIsMissingEmptyOrTooLong() throws IOException {
        for (String answer : List.of("", ", \"response\": \"\"", ", \"response\": \"" + "So. ".repeat(300) + "\"")) {
            assertThat(requests.text(lastSample("{\"prompt\": \"Why?\"" + answer + "}")))
                    .endsWith("<|im_start|>user\nWhy?<|im_end|>\n<|im_start|>assistant\n")
                    .doesNotContain("[");
        }
        assertThat(requests.samples(file("{\"prompt\": \"" + "Why? ".repeat(300) + "\"}")))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"qwen", "qwen-2024", "plain", "reasoning"})
    void shouldPromptLikeGenerationWithAndWithoutAnAnswer(String template) throws IOException {
        requests.template = template;
        if (template.equals("reasoning")) {
            requests.useTemplate(folder, REASONING_TEMPLATE);
        }
        int[] bare = lastSample(TURNS + "]}");
        int[] answered = lastSample(
                TURNS + ", {\"role\": \"assistant\", \"content\": \"D.\", \"reasoning_content\": \"Ah.\"}]}");
        requests.kind = RunKind.GRPO;
        requests.onPolicy = null;
        requests.rewardCommand = List.of("reward");

        assertThat(bare).isEqualTo(lastSample(TURNS + "]}"));
        int end = answered.length;
        while (!MarkedToken.isTarget(answered[end - 1])) {
            end--;
        }
        while (MarkedToken.isTarget(answered[end - 1])) {
            end--;
        }
        assertThat(Arrays.stream(answered, 0, end).map(MarkedToken::id).toArray())
                .isEqualTo(bare);
    }

    @Test
    void shouldAdviseOnARowWithoutAnAnswerIfSomeAnswersAreGiven() {
        requests.onPolicy = new ExamplesSpec.OnPolicy(0.5, 64);

        assertThatThrownBy(() -> write(ANSWERED, PROMPT))
                .hasMessageContainingAll("line 2", "is a prompt without an answer", "distill.on_policy: 1");
    }

    @Test
    void shouldValidateOnAnswersIfThereAreAny() throws IOException {
        String trained = "{\"prompt\": \"When?\"}";
        requests.validation.add(RowsRequestBuilder.writeFile(folder, "a.jsonl", PROMPT, PROMPT));
        RowsReport prompts = write(trained);
        requests.validation.add(RowsRequestBuilder.writeFile(folder, "b.jsonl", PROMPT, ANSWERED));
        RowsReport mixed = write(trained);

        assertThat(prompts.validation()).singleElement().matches(set -> set.examples() == 2 && set.learnt() == 0);
        assertThat(prompts.examples().input().lines()).anyMatch(line -> line.contains("it is the divergence"));
        assertThat(mixed.validation()).singleElement().matches(set -> set.examples() == 1 && set.learnt() > 0);
        assertThat(mixed.examples().input().lines()).anyMatch(line -> line.contains("leaves out those without (3)"));
    }

    @Test
    void shouldKeepRoomForTheAnswersInAPackedRow() throws IOException {
        requests.packed = true;
        requests.maxLength = 2 * (lastSample(PROMPT).length + 64);

        assertThat(write(PROMPT, PROMPT, PROMPT, PROMPT, PROMPT).samples()).isEqualTo(3);
    }
}
