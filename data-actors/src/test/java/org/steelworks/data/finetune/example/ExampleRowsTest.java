package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec.OverlengthPolicy;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.text.Goldens;

class ExampleRowsTest {
    private static final String VALID_ROW = "{\"instruction\": \"One?\", \"output\": \"Two.\"}";
    private static final int HEADER_BYTES = ShardHeader.BYTES;

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'messages': [{'role': 'narrator', 'content': 'a'}]} | messages[0].role is \"narrator\"; expected system, user, assistant or tool",
                "{'instruction': 'One?'} | the record has no answer among its fields (instruction); expected a text in output, response or answer; data.fields.answer names another field",
                "{'instruction': 'One?', 'output': {'a': 5}} | output is an object; expected a text; data.fields can name one of its keys",
                "{'instruction': 'One?', 'output': ''} | output is empty; expected the text of an answer",
                "{'instruction': '', 'output': 'a'} | instruction is empty; expected the text of a message",
                "{'conversations': [{'from': 'human', 'value': 'a'}, {'from': 'gpt', 'value': 'b'}, {'from': 'gpt', 'value': 'c'}]} | conversations[2].value is an answer that follows an answer; expected a question between them, or one answer",
                "{'messages': [{'role': 'user', 'content': 'a'}]} | the conversation has no answer; expected an assistant message after a user message",
                "{'messages': [{'role': 'user', 'content': [{'type': 'image_url'}]}]} | messages[0].content[0] is of type \"image_url\"; expected a part of type \"text\"",
                "{'question': '<image>What?', 'answer': 'a', 'images': ['a.png']} | images holds an image, audio or video; expected only text; remove the field if the text is complete without it",
                "{'messages': [{'role': 'user', 'content': 'a', 'video': 'a.mp4'}]} | messages[0].video holds an image, audio or video; expected only text; remove the field if the text is complete without it",
                "{'messages': [{'role': 'user', 'content': [{'type': 'audio', 'text': ''}]}]} | messages[0].content[0] is of type \"audio\"; expected a part of type \"text\"",
                "{'name': 'a'} | the record has no answer and no prompt among its fields (name); expected question with answer, instruction with output, or messages; data.fields.prompt and data.fields.answer name other fields",
                "{'name': 'a', 'answer': 'b'} | the record has no prompt among its fields (answer, name); expected a text in instruction, prompt or question; data.fields.prompt names another field",
                "[1, 2] | the record is an array, expected a JSON object",
                "{'instruction': 'One? | the record is not one JSON object at column 22: Unexpected end-of-input"
            })
    void shouldQuarantineInvalidRowsWithAReason(String row, String problem) throws IOException {
        requests.maxInvalidFraction = 0.5;
        Path file = RowsRequestBuilder.writeFile(folder, "chat.jsonl", VALID_ROW, row.replace('\'', '"'));

        RowsReport report = write(file);

        assertThat(report.examples().used()).isEqualTo(1);
        assertThat(report.examples().invalidCount()).isEqualTo(1);
        String quarantineJson = Files.readString(folder.resolve("out/quarantine.jsonl"));
        assertThat(Goldens.JSON.readTree(quarantineJson).path("problem").asText())
                .isEqualTo(problem);
        assertThat(Goldens.JSON.readTree(quarantineJson).path("file").asText()).isEqualTo(file.toString());
        assertThat(Goldens.JSON.readTree(quarantineJson).path("line").asInt()).isEqualTo(2);
    }

    @Test
    void shouldRejectFilesWithTooManyInvalidRows() throws IOException {
        Path file = RowsRequestBuilder.writeFile(
                folder, "chat.jsonl", VALID_ROW, VALID_ROW, "{\"instruction\": \"One?\", \"output\": {}}", VALID_ROW);

        assertThatThrownBy(() -> write(file))
                .isInstanceOf(IOException.class)
                .hasMessage(
                        "1 of 4 rows are not valid examples, and data.max_bad allows 0.05 of them (1 not a text). The first: "
                                + file
                                + ", line 3: output is an object; expected a text; data.fields can name one of its keys. All are in "
                                + folder.resolve("out/quarantine.jsonl") + "; repair them, or raise data.max_bad");
    }

    @Test
    void shouldRejectFilesWithoutUsableExamples() throws IOException {
        requests.maxLength = 8;
        Path file = RowsRequestBuilder.writeFile(folder, "chat.jsonl", VALID_ROW);

        assertThatThrownBy(() -> write(file))
                .hasMessageStartingWith(file + ": no example is left of it. ")
                .hasMessageContaining("1 left out: longer than data.sequence_length");
    }

    @Test
    void shouldTrainOnlyOnAssistantTurnsThatFollowAUserTurn() throws IOException {
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "chat.jsonl",
                "{\"messages\": [{\"role\": \"assistant\", \"content\": \"Hello.\"}, {\"role\": \"user\", \"content\": \"One?\"},"
                        + " {\"role\": \"assistant\", \"content\": \"Two.\"}, {\"role\": \"user\", \"content\": \"More?\"}]}");

        RowsReport report = write(file);

        assertThat(requests.text(rows("train-1", requests.maxLength + 1).get(0)))
                .endsWith("<|im_start|>assistant\nHello.<|im_end|>\n<|im_start|>user\nOne?<|im_end|>\n"
                        + "<|im_start|>assistant\n[Two.<|im_end|>\n]");
        assertThat(report.examples().notes())
                .containsOnlyKeys(
                        "begins with an answer, which is only read", "ends with a question, which is left out");
    }

    @Test
    void shouldTruncateLongExamplesAndDropThoseWithNoTargetTokens() throws IOException {
        requests.overlengthPolicy = OverlengthPolicy.LLAMA_FACTORY;
        requests.maxLength = 6;
        String longer = "{\"instruction\": \"One?\", \"output\": \"" + "two ".repeat(90) + "\"}";
        Path file = RowsRequestBuilder.writeFile(
                folder, "chat.jsonl", "{\"instruction\": \"One?\", \"output\": \"2\"}", longer);

        RowsReport report = write(file);

        assertThat(report.examples().leftOut()).containsEntry("no answer left after cutting", 1L);
        assertThat(report.examples().notes()).containsEntry("cut to data.sequence_length", 1L);
        assertThat(report.train().get(0).learnt()).isPositive();
    }

    @Test
    void shouldDropIdenticalPairsAndQuarantineMismatchedPrompts() throws IOException {
        requests.kind = RunKind.DPO;
        requests.maxInvalidFraction = 0.5;
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "pairs.jsonl",
                "{\"prompt\": \"One?\", \"chosen\": \"Two.\", \"rejected\": \"Three.\"}",
                "{\"prompt\": \"One?\", \"chosen\": \"Two.\", \"rejected\": \"Two.\"}",
                "{\"chosen\": [{\"role\": \"user\", \"content\": \"One?\"}, {\"role\": \"assistant\", \"content\": \"2\"}],"
                        + " \"rejected\": [{\"role\": \"user\", \"content\": \"Six?\"}, {\"role\": \"assistant\", \"content\": \"3\"}]}");

        RowsReport report = write(file);

        assertThat(report.examples().leftOut()).containsEntry("chosen and rejected are equal", 1L);
        assertThat(Files.readString(folder.resolve("out/quarantine.jsonl"))).contains("One?", "Six?");
        int[] sample = rows("train-1", report.sampleLength()).get(0);
        assertThat(PairSample.referenceLogprobs(sample, 1)).containsExactly(0, 1);
    }

    @Test
    void shouldScorePairsInFixedSizeBatches() throws IOException {
        requests.kind = RunKind.DPO;
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "pairs.jsonl",
                IntStream.range(0, 19)
                        .mapToObj(i -> "{\"prompt\": \"" + i + "?\", \"chosen\": \"a\", \"rejected\": \"b\"}")
                        .toArray(String[]::new));
        List<Integer> batchSizes = new ArrayList<>();
        Path out = Files.createDirectory(folder.resolve("out"));
        ExampleRows.write(
                requests.build(file),
                DataSpec.Order.PERMUTED,
                out,
                (rows, count) -> {
                    batchSizes.add(count);
                    return new double[count];
                },
                RowsProgress.NONE);
        assertThat(batchSizes).containsExactly(16, 16, 6);
    }

    @Test
    void shouldRejectGroundTruthThatTheRewardCannotParse() throws IOException {
        requests.kind = RunKind.GRPO;
        requests.answerKeyRule =
                row -> row.path("answer").asText().equals("many") ? "answer is \"many\"; expected a number" : "";
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "prompts.jsonl",
                "{\"prompt\": \"One?\", \"answer\": \"1\"}",
                "{\"prompt\": \"Two?\", \"answer\": \"many\"}");

        assertThatThrownBy(() -> write(file)).hasMessage(file + ", line 2: answer is \"many\"; expected a number");
    }

    @Test
    void shouldRefuseTasksThatAreTooLargeForTheReward() throws IOException {
        requests.kind = RunKind.GRPO;
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "prompts.jsonl",
                "{\"prompt\": \"One?\", \"answer\": \"1\"}",
                "{\"prompt\": \"Two?\", \"answer\": \"2\", \"tests\": \"" + "a".repeat(1 << 14) + "\"}");

        assertThatThrownBy(() -> write(file)).hasMessageContainingAll("at most 16384", "by an id", "data.max_bad");
    }

    @Test
    void shouldDropOverlongPromptsAndKeepRowFieldsForTheReward() throws IOException {
        requests.kind = RunKind.GRPO;
        requests.maxLength = 40;
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "prompts.jsonl",
                "{\"prompt\": \"One?\", \"answer\": \"1\", \"level\": 3}",
                "{\"prompt\": \"" + "long ".repeat(90) + "\", \"answer\": \"1\"}");

        RowsReport report = write(file);

        assertThat(report.examples().leftOut()).containsEntry("prompt longer than grpo.prompt_tokens", 1L);
        List<int[]> samples = rows("train-1", report.sampleLength());
        assertThat(samples).hasSize(1);
        assertThat(PromptSample.row(samples.get(0))).isEqualTo("{\"prompt\":\"One?\",\"answer\":\"1\",\"level\":3}");
    }

    @Test
    void shouldRefuseATokenizerWithoutTheTemplatesTokens() throws IOException {
        requests.tokenizer = tokenizer("<|im_end|>", "<|over|>");
        Path file = RowsRequestBuilder.writeFile(folder, "chat.jsonl", "no example at all");

        assertThatThrownBy(() -> write(file))
                .hasMessageContaining("has no token <|im_end|>, which data.template qwen needs");
    }

    @Test
    void shouldTrainOnTheEndTokenEvenIfItIsThePadToken() throws IOException {
        requests.tokenizer = tokenizer("\"pad_token\": \"<|endoftext|>\"", "\"pad_token\": \"<|im_end|>\"");
        Path file = RowsRequestBuilder.writeFile(folder, "chat.jsonl", VALID_ROW);

        write(file);

        assertThat(requests.text(rows("train-1", requests.maxLength + 1).get(0)))
                .endsWith("[Two.<|im_end|>\n]");
    }

    /** Copies the project's tokenizer, replacing a string in its files. */
    private Path tokenizer(String target, String replacement) throws IOException {
        Path copy = Files.createDirectory(folder.resolve("tokenizer"));
        boolean changed = false;
        for (String name : List.of("tokenizer.json", "tokenizer_config.json")) {
            String text = Files.readString(RowsRequestBuilder.TOKENIZER.resolve(name));
            changed |= text.contains(target);
            Files.writeString(copy.resolve(name), text.replace(target, replacement));
        }
        assertThat(changed).isTrue();
        return copy;
    }

    @Test
    void shouldNeverPutAQuestionInBothSplits() throws IOException {
        requests.validationFraction = 0.3;
        String[] rows = IntStream.range(0, 200)
                .mapToObj(i -> "{\"instruction\": \"" + (i % 2 == 0 ? "What is " : "what  is ") + i / 4
                        + "?\", \"output\": \"" + i + "\"}")
                .toArray(String[]::new);

        RowsReport report = write(RowsRequestBuilder.writeFile(folder, "chat.jsonl", rows));

        Set<String> train = questions("train-1");
        Set<String> heldOut = questions("validation-1");
        assertThat(train).doesNotContainAnyElementsOf(heldOut);
        assertThat(train.size() + heldOut.size()).isEqualTo(50);
        assertThat(heldOut).hasSizeBetween(8, 22);
        assertThat(report.examples().used()).isEqualTo(200);
    }

    private Set<String> questions(String split) throws IOException {
        Set<String> questions = new HashSet<>();
        for (int[] row : rows(split, requests.maxLength + 1)) {
            questions.add(requests.text(row).replaceAll("(?s).*is (\\d+)\\?.*", "$1"));
        }
        return questions;
    }

    @Test
    void shouldPackExamplesWithoutLosingOrMixingAny() throws IOException {
        requests.packed = true;
        Random random = new Random(7);
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            answers.add(i + " x".repeat(random.nextInt(40)));
        }
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "chat.jsonl",
                answers.stream()
                        .map(answer -> "{\"instruction\": \"?\", \"output\": \"" + answer + "\"}")
                        .toArray(String[]::new));

        RowsReport report = write(file);

        List<String> unpackedAnswers = new ArrayList<>();
        for (int[] row : rows("train-1", requests.maxLength + 1)) {
            for (int from = 0; from < row.length && !MarkedToken.isPadding(row[from]); ) {
                assertThat(MarkedToken.isExampleStart(row[from])).isTrue();
                int to = from + 1;
                while (to < row.length && !MarkedToken.isExampleStart(row[to])) {
                    to++;
                }
                unpackedAnswers.add(
                        requests.text(Arrays.copyOfRange(row, from, to)).replaceAll("(?s).*\\[(.*)<.im_end.*", "$1"));
                from = to;
            }
        }
        assertThat(unpackedAnswers).containsExactlyInAnyOrderElementsOf(answers);
        assertThat(report.train().get(0).examples()).isEqualTo(300);
        assertThat(report.train().get(0).samples()).isLessThan(160);
    }

    @Test
    void shouldGiveTheSameRowsForAnyNumberOfThreads() throws IOException {
        requests.packed = true;
        Path file = RowsRequestBuilder.writeFile(
                folder,
                "chat.jsonl",
                IntStream.range(0, 2000)
                        .mapToObj(i ->
                                "{\"instruction\": \"" + i + "?\", \"output\": \"" + "a ".repeat(i % 31) + i + "\"}")
                        .toArray(String[]::new));
        List<byte[]> shards = new ArrayList<>();
        for (int threads : new int[] {1, 3}) {
            Path out = Files.createDirectory(folder.resolve("out" + threads));
            ExampleRows.write(requests.build(file), DataSpec.Order.PERMUTED, out, null, RowsProgress.NONE, threads);
            shards.add(Files.readAllBytes(out.resolve("train-1/rows_0000000000.bin")));
        }
        assertThat(shards.get(0)).isEqualTo(shards.get(1));
    }

    @Test
    void shouldRejectAJsonFileWithTrailingGarbage() throws IOException {
        Path file = folder.resolve("chat.json");
        Files.writeString(file, "[" + VALID_ROW + ", " + VALID_ROW + "] and more");
        assertThatThrownBy(() -> write(file))
                .hasMessageStartingWith(file + ", element 3: something follows the end of the array");
    }

    private RowsReport write(Path file) throws IOException {
        Path out = Files.createDirectory(folder.resolve("out"));
        return ExampleRows.write(
                requests.build(file),
                DataSpec.Order.PERMUTED,
                out,
                (rows, count) -> new double[] {0, 1},
                RowsProgress.NONE);
    }

    private List<int[]> rows(String split, int length) throws IOException {
        byte[] shard = Files.readAllBytes(folder.resolve("out").resolve(split).resolve("rows_0000000000.bin"));
        int[] all = new int[(shard.length - HEADER_BYTES) / Integer.BYTES];
        ByteBuffer.wrap(shard, HEADER_BYTES, shard.length - HEADER_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .asIntBuffer()
                .get(all);
        List<int[]> rows = new ArrayList<>();
        for (int from = 0; from + length <= all.length; from += length) {
            rows.add(Arrays.copyOfRange(all, from, from + length));
        }
        return rows;
    }
}
