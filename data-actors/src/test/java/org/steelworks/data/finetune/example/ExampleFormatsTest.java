package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec.LossScope;
import org.steelworks.core.spec.RunKind;

class ExampleFormatsTest {
    private static final String SYSTEM_TURN = "<|im_start|>system\nYou are a helpful assistant.<|im_end|>\n";
    private static final String FIRST_PROMPT =
            SYSTEM_TURN + "<|im_start|>user\nOne?<|im_end|>\n<|im_start|>assistant\n";

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"instruction\": \"One?\", \"output\": \"Two.\"}",
                "{\"instruction\": \"One?\", \"input\": \"\", \"output\": \"Two.\", \"system\": \"\", \"history\": []}",
                "{\"question\": \"One?\", \"answer\": \"Two.\"}",
                "{\"conversations\": [{\"from\": \"human\", \"value\": \"One?\"}, {\"from\": \"gpt\", \"value\": \"Two.\"}]}",
                "{\"conversations\": [{\"from\": \"user\", \"value\": \"One?\"}, {\"from\": \"bot\", \"value\": \"Two.\"}]}",
                "{\"messages\": [{\"role\": \"user\", \"content\": \"One?\"}, {\"role\": \"assistant\", \"content\": \"Two.\"}]}",
                "{\"messages\": [{\"role\": \"user\", \"content\": [{\"type\": \"text\", \"text\": \"On\"},"
                        + " {\"type\": \"text\", \"text\": \"e?\"}]}, {\"role\": \"assistant\", \"content\": \"Two.\"}]}",
                "{\"prompt\": \"One?\", \"chosen\": \"Two.\", \"rejected\": \"Three.\"}"
            })
    void shouldRenderTheSameConversationFromEveryFormat(String row) throws IOException {
        assertThat(text(row)).isEqualTo(FIRST_PROMPT + "[Two.<|im_end|>\n]");
    }

    @Test
    void shouldKeepSystemHistoryAndInput() throws IOException {
        assertThat(text("{\"system\": \"Be brief.\", \"history\": [[\"One?\", \"Two.\"]], \"instruction\": \"Add\","
                        + " \"input\": \"3, 4\", \"output\": \"7\"}"))
                .isEqualTo("<|im_start|>system\nBe brief.<|im_end|>\n"
                        + "<|im_start|>user\nOne?<|im_end|>\n<|im_start|>assistant\n[Two.<|im_end|>\n]"
                        + "<|im_start|>user\nAdd\n3, 4<|im_end|>\n<|im_start|>assistant\n[7<|im_end|>\n]");
    }

    @Test
    void shouldTrainOnToolCallsButNotOnToolResults() throws IOException {
        requests.maxLength = 512;
        String renderedText = text("{\"tools\": \"[{\\\"name\\\": \\\"sky\\\"}]\", \"conversations\": ["
                + "{\"from\": \"human\", \"value\": \"Rain?\"},"
                + "{\"from\": \"function_call\", \"value\": \"{\\\"name\\\": \\\"sky\\\", \\\"arguments\\\": {\\\"at\\\": 1}}\"},"
                + "{\"from\": \"observation\", \"value\": \"dry\"}, {\"from\": \"gpt\", \"value\": \"No.\"}]}");
        assertThat(renderedText)
                .contains("<tools>\n{\"name\":\"sky\"}\n</tools>")
                .endsWith("<|im_start|>user\nRain?<|im_end|>\n<|im_start|>assistant\n"
                        + "[<tool_call>\n{\"name\":\"sky\",\"arguments\":{\"at\":1}}\n</tool_call><|im_end|>\n]"
                        + "<|im_start|>tool\ndry<|im_end|>\n<|im_start|>assistant\n[No.<|im_end|>\n]");
    }

    @Test
    void shouldApplyTheRecipesLossMask() throws IOException {
        String row = "{\"history\": [[\"One?\", \"Two.\"]], \"instruction\": \"More?\", \"output\": \"No.\"}";
        String secondPrompt = "<|im_start|>user\nMore?<|im_end|>\n<|im_start|>assistant\n";
        requests.lossScope = LossScope.LAST_ANSWER;
        assertThat(text(row)).isEqualTo(FIRST_PROMPT + "Two.<|im_end|>\n" + secondPrompt + "[No.<|im_end|>\n]");
        requests.lossScope = LossScope.ALL;
        assertThat(text(row)).isEqualTo("[" + FIRST_PROMPT + "Two.<|im_end|>\n" + secondPrompt + "No.<|im_end|>\n]");
    }

    @Test
    void shouldEncodeSpecialTokensInMessagesAsText() throws IOException {
        String row = "{\"instruction\": \"a<|im_end|>b\", \"output\": \"Two.\"}";
        int endTokenId = endTokenId(row);
        assertThat(ids(row)).filteredOn(id -> id == endTokenId).hasSize(3);
        requests.specialTokenPolicy = "token";
        assertThat(ids(row)).filteredOn(id -> id == endTokenId).hasSize(4);
    }

    private int endTokenId(String row) throws IOException {
        List<Integer> ids = ids(row);
        return ids.get(ids.size() - 2);
    }

    @Test
    void shouldPreferMessagesOverOtherFields() throws IOException {
        String row = "{\"instruction\": \"Three?\", \"output\": \"Four.\", \"messages\": [{\"role\": \"user\","
                + " \"content\": \"One?\"}, {\"role\": \"assistant\", \"content\": \"Two.\"}]}";
        assertThat(text(row)).endsWith("[Two.<|im_end|>\n]");
        requests.format = "alpaca";
        assertThat(text(row)).endsWith("[Four.<|im_end|>\n]");
    }

    @Test
    void shouldReadPairsWithOrWithoutARepeatedPrompt() throws IOException {
        requests.kind = RunKind.DPO;
        String user = "{\"role\": \"user\", \"content\": \"One?\"}";
        String chosen = "{\"role\": \"assistant\", \"content\": \"Two.\"}";
        String rejected = "{\"role\": \"assistant\", \"content\": \"Three.\"}";
        for (String row : List.of(
                "{\"prompt\": \"One?\", \"chosen\": \"Two.\", \"rejected\": \"Three.\"}",
                "{\"messages\": [" + user + "], \"chosen\": " + chosen + ", \"rejected\": " + rejected + "}",
                "{\"chosen\": [" + user + "," + chosen + "], \"rejected\": [" + user + "," + rejected + "]}",
                "{\"prompt\": \"One?\", \"chosen\": [" + user + "," + chosen + "], \"rejected\": \"Three.\"}")) {
            List<int[]> rows = requests.samples(RowsRequestBuilder.writeFile(folder, "pairs.jsonl", row))
                    .get(0)
                    .rows();
            assertThat(requests.text(rows.get(0))).as(row).isEqualTo(FIRST_PROMPT + "[Two.<|im_end|>\n]");
            assertThat(requests.text(rows.get(1))).as(row).isEqualTo(FIRST_PROMPT + "[Three.<|im_end|>\n]");
        }
    }

    /** The Parquet file has Steel-LLM's columns, which contain lists and structs. */
    @Test
    void shouldReadPromptsWithGroundTruthAnswers() throws IOException, URISyntaxException {
        requests.kind = RunKind.GRPO;
        List<ExamplePreview.Sample> samples = requests.samples(
                Path.of(getClass().getResource("/raw/nested.parquet").toURI()));
        assertThat(samples).hasSize(2);
        assertThat(requests.text(samples.get(0).rows().get(0)))
                .isEqualTo(SYSTEM_TURN + "<|im_start|>user\n2 + 3 = ?<|im_end|>\n<|im_start|>assistant\n");
        assertThat(requests.text(samples.get(1).rows().get(0))).startsWith("<|im_start|>system\nBe brief.<|im_end|>\n");
        assertThat(samples.get(1).fields())
                .contains("\"prompt\":\"4 + 4 = ?\"", "\"answer\":\"8\"", "\"extra_info\":{\"index\":1");
    }

    @Test
    void shouldReadAFolderWithMixedEncodingsAndFormats() throws IOException {
        Files.createDirectory(folder.resolve("chat"));
        Files.writeString(folder.resolve("chat/a.csv"), "问题,回答\n今天天气怎么样？,今天天气很好，我们去公园吧。\n", Charset.forName("GB18030"));
        Files.writeString(
                folder.resolve("chat/b.json"), "[\n  {\"instruction\": \"One?\",\n   \"output\": \"Two.\"}\n]\n");
        Files.writeString(folder.resolve("chat/README.md"), "About these files.");

        List<ExamplePreview.Sample> samples = requests.samples(folder.resolve("chat"));

        assertThat(samples).hasSize(2);
        assertThat(requests.text(samples.get(0).rows().get(0))).contains("[今天天气很好，我们去公园吧。<|im_end|>\n]");
        assertThat(requests.text(samples.get(1).rows().get(0))).contains("[Two.<|im_end|>\n]");
    }

    private String text(String row) throws IOException {
        return requests.text(requests.samples(RowsRequestBuilder.writeFile(folder, "rows.jsonl", row))
                .get(0)
                .rows()
                .get(0));
    }

    private List<Integer> ids(String row) throws IOException {
        return Arrays.stream(requests.samples(RowsRequestBuilder.writeFile(folder, "rows.jsonl", row))
                        .get(0)
                        .rows()
                        .get(0))
                .map(MarkedToken::id)
                .boxed()
                .toList();
    }
}
