package org.steelworks.ops.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

class TokenizerCommandTest {
    @TempDir
    private Path folder;

    @BeforeEach
    void writeTexts() throws IOException {
        Files.writeString(folder.resolve("one.txt"), "苹果是一种水果。苹果是红的。\n\n香蕉是一种水果。香蕉是黄的。\n");
        Files.writeString(folder.resolve("two.md"), "An apple is a fruit. An apple is red.\nA banana is a fruit.\n");
    }

    private CliRun train(String out, String... extraArguments) {
        String[] arguments = {
            "tokenizer",
            "train",
            "--in",
            folder.toString(),
            "--vocab-size",
            "300",
            "--out",
            folder.resolve(out).toString()
        };
        String[] all = java.util.Arrays.copyOf(arguments, arguments.length + extraArguments.length);
        System.arraycopy(extraArguments, 0, all, arguments.length, extraArguments.length);
        return CliRun.of((Object[]) all);
    }

    @Test
    void shouldTrainATokenizerThatRoundTripsText() throws IOException {
        CliRun trained = train("own", "--threads", "2");

        assertThat(trained.exitCode()).as(trained.err()).isZero();
        assertThat(trained.out()).contains("300 tokens, learned from 2 documents");
        String tokenizer = folder.resolve("own").toString();
        CliRun ids = CliRun.withInput("{\"text\":\"苹果是 fruit<|im_end|>\"}", "tokenize", "--tokenizer", tokenizer);
        assertThat(ids.out()).endsWith(",299]}\n");
        CliRun text = CliRun.withInput(ids.out(), "tokenize", "--decode", "--tokenizer", tokenizer);
        assertThat(text.out()).isEqualTo("{\"text\":\"苹果是 fruit<|im_end|>\"}\n");
    }

    @Test
    void shouldNotOverwriteAnExistingTokenizer() {
        train("own");
        CliRun again = train("own");

        assertThat(again.exitCode()).isEqualTo(2);
        assertThat(again.err()).contains("own: there is a tokenizer already", "name another folder");
    }

    @Test
    void shouldReportTheMinimumVocabularySize() {
        CliRun small = CliRun.of("tokenizer", "train", "--in", folder.toString(), "--vocab-size", "9", "--out", "x");

        assertThat(small.exitCode()).isEqualTo(2);
        assertThat(small.err()).contains("--vocab-size 9", "at least 259 tokens");
    }

    @Test
    void shouldShowCharactersPerTokenByScript() throws IOException {
        train("own");
        CliRun shown = CliRun.of(
                "tokenizer",
                "show",
                folder.resolve("own").toString(),
                "--beside",
                TinyModel.tokenizer(),
                "--in",
                folder.resolve("one.txt").toString(),
                folder.resolve("two.md").toString(),
                "--json");

        assertThat(shown.exitCode()).as(shown.err()).isZero();
        JsonNode texts = new ObjectMapper().readTree(shown.out()).path("texts");
        assertThat(texts.findValuesAsText("writing")).containsExactly("Latin", "Chinese");
        assertThat(texts.get(1).path("characters").asInt()).isEqualTo(30);
        // the second tokenizer has a token for each byte and no merges
        assertThat(texts.get(0).path("tokens").get(0).asInt())
                .isLessThan(texts.get(0).path("tokens").get(1).asInt());
    }
}
