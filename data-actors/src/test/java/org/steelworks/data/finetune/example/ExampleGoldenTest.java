package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.text.Goldens;

/** Compares token IDs and labels with LLaMA-Factory's. */
@Tag("goldens")
class ExampleGoldenTest {
    @TempDir
    private Path folder;

    @Test
    void shouldGiveTheSameIdsAndLabels() throws IOException {
        assertMatchesGolden("qwen", "labels");
    }

    @Test
    void shouldMaskTheFinalNewlineWithTheQwen2024Template() throws IOException {
        assertMatchesGolden("qwen-2024", "labels_without_final_newline");
    }

    private void assertMatchesGolden(String template, String labelsKey) throws IOException {
        JsonNode conversations = Goldens.json("model/sft/sft.json").path("conversations");
        String[] lines = new String[conversations.size()];
        for (int i = 0; i < lines.length; i++) {
            lines[i] = Goldens.JSON
                    .createObjectNode()
                    .set("messages", conversations.get(i).path("messages"))
                    .toString();
        }
        RowsRequestBuilder requests = new RowsRequestBuilder();
        requests.tokenizer = Goldens.path("tokenizer");
        requests.template = template;

        List<ExamplePreview.Sample> samples =
                requests.samples(RowsRequestBuilder.writeFile(folder, "chat.jsonl", lines));

        assertThat(samples).hasSameSizeAs(lines);
        for (int i = 0; i < lines.length; i++) {
            int[] row = samples.get(i).rows().get(0);
            assertThat(Arrays.stream(row).map(MarkedToken::id))
                    .containsExactly(box(Goldens.ints(conversations.get(i).path("qwen_ids"))));
            assertThat(Arrays.stream(row).map(token -> MarkedToken.isTarget(token) ? MarkedToken.id(token) : -100))
                    .containsExactly(box(Goldens.ints(conversations.get(i).path(labelsKey))));
        }
    }

    private static Integer[] box(int[] values) {
        return Arrays.stream(values).boxed().toArray(Integer[]::new);
    }
}
