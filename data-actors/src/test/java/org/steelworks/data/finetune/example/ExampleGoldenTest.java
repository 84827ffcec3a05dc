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
        compare("qwen", "labels");
    }

    @Test
    void shouldLearnNoNewlineInTheOlderConvention() throws IOException {
        compare("qwen-2024", "labels_without_final_newline");
    }

    private void compare(String template, String labels) throws IOException {
        JsonNode conversations = Goldens.json("model/sft/sft.json").path("conversations");
        String[] lines = new String[conversations.size()];
        for (int i = 0; i < lines.length; i++) {
            lines[i] = Goldens.JSON
                    .createObjectNode()
                    .set("messages", conversations.get(i).path("messages"))
                    .toString();
        }
        Requests requests = new Requests();
        requests.tokenizer = Goldens.path("tokenizer");
        requests.template = template;

        List<ExamplePreview.Sample> shown = requests.samples(Requests.file(folder, "chat.jsonl", lines));

        assertThat(shown).hasSameSizeAs(lines);
        for (int i = 0; i < lines.length; i++) {
            int[] row = shown.get(i).rows().get(0);
            assertThat(Arrays.stream(row).map(MarkedToken::id))
                    .containsExactly(box(Goldens.ints(conversations.get(i).path("qwen_ids"))));
            assertThat(Arrays.stream(row).map(token -> MarkedToken.isTarget(token) ? MarkedToken.id(token) : -100))
                    .containsExactly(box(Goldens.ints(conversations.get(i).path(labels))));
        }
    }

    private static Integer[] box(int[] values) {
        return Arrays.stream(values).boxed().toArray(Integer[]::new);
    }
}
