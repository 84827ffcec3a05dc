package org.steelworks.ops.workflow.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.ops.cli.OwnCorpus;
import org.steelworks.ops.run.report.HeldOutQuestions;
import org.steelworks.text.tokens.TestTokenizerDefinitions;
import org.steelworks.text.tokens.TinyTokenizer;

class DocumentSplitTest {
    @Test
    void shouldTakeThreePromptsFromASingleBook(@TempDir Path dir) throws IOException {
        Path book = SampleData.DOCUMENT.writeTraining(dir, 2000);

        DocumentSplit.write(
                new DocumentReader(CorpusOptions.DEFAULT, note -> {}),
                DataLayout.of(List.of(book), Map.of(), false),
                List.of(),
                dir);

        assertThat(dir.resolve(ExampleSplit.TRAIN))
                .content()
                .startsWith("{\"text\":\"On day 0,")
                .doesNotContain("\\r");
        assertThat(HeldOutQuestions.completionPrompts(dir))
                .hasSize(3)
                .doesNotHaveDuplicates()
                .allSatisfy(question -> {
                    assertThat(question.prompt().get(0).text()).startsWith("On day");
                    assertThat(question.answer()).hasSizeLessThan(1000);
                });
    }

    @Test
    void shouldHoldOutTheUsersDocumentsAndNotTrainOnThem(@TempDir Path dir) throws IOException {
        Path story = Files.writeString(dir.resolve("story.txt"), "The miller sold flour. ".repeat(200));
        Path own = Files.writeString(dir.resolve("own.txt"), "The baker sold bread.");

        DocumentSplit split = DocumentSplit.write(
                new DocumentReader(CorpusOptions.DEFAULT, note -> {}),
                DataLayout.of(List.of(story, own), Map.of(), false),
                List.of(own),
                dir);

        assertThat(split.droppedCount()).isOne();
        assertThat(dir.resolve(ExampleSplit.TRAIN)).content().contains("miller").doesNotContain("baker");
        assertThat(dir.resolve(ExampleSplit.HELD_OUT))
                .content()
                .contains("baker")
                .doesNotContain("miller");
    }

    @Test
    void shouldBeginTrainingAndHeldOutDocumentsWithBos(@TempDir Path dir) throws IOException {
        Path tokenizer = TestTokenizerDefinitions.writeWithBos(
                TinyTokenizer.START, TinyTokenizer.write(dir.resolve("tokenizer")));
        DocumentSplit split = DocumentSplit.write(
                new DocumentReader(CorpusOptions.DEFAULT, note -> {}),
                DataLayout.of(List.of(SampleData.DOCUMENT.writeTraining(dir, 200)), Map.of(), false),
                List.of(),
                dir);

        split.pack(tokenizer, 64, OptionalLong.empty());

        for (String shards : List.of(DocumentSplit.TRAIN_SHARDS, DocumentSplit.HELD_OUT_SHARDS)) {
            assertThat(OwnCorpus.blocks(dir.resolve(shards)).get(0)).startsWith(TinyTokenizer.START, 'O');
        }
    }
}
