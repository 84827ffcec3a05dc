package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ReasoningTags;

/** Tests {@code steel chat} on a model with random weights, a 256-token context and a byte-level tokenizer. */
class ChatCommandTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path folder;

    private Path model;

    @BeforeEach
    void writeModel() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
    }

    private CliRun chat(String input, Object... options) {
        Object[] arguments = new Object[options.length + 4];
        System.arraycopy(new Object[] {"chat", model, "--max-new-tokens", 8}, 0, arguments, 0, 4);
        System.arraycopy(options, 0, arguments, 4, options.length);
        return CliRun.withInput(input, arguments);
    }

    private JsonNode savedMessages(Path file) throws IOException {
        List<String> lines = Files.readAllLines(file);
        return JSON.readTree(lines.get(lines.size() - 1)).path("messages");
    }

    @Test
    void pipedInputMatchesTheGenerateCommand() throws IOException {
        Path file = folder.resolve("said.jsonl");

        CliRun run = chat("Hi\n/save " + file + "\n");

        assertThat(run.exitCode()).as(run.err()).isZero();
        CliRun generateRun = CliRun.of("generate", "--model", model, "--chat", "--prompt", "Hi", "--max-new-tokens", 8);
        assertThat(run.out()).isEqualTo(generateRun.out()).isNotBlank();
        assertThat(savedMessages(file).toString())
                .startsWith("[{\"role\":\"user\",\"content\":\"Hi\"},{\"role\":\"assistant\"");
        assertThat(savedMessages(file).path(1).path("content").asText() + "\n").isEqualTo(run.out());
    }

    @Test
    void shouldTakeTheModelAsAParameterOrAnOptionButNotBoth() {
        assertThat(CliRun.withInput("Hi\n", "chat", "--model", model, "--max-new-tokens", 8)
                        .out())
                .isNotBlank()
                .isEqualTo(chat("Hi\n").out());
        assertThat(chat("Hi\n", "--model", model).exitCode()).isEqualTo(2);
    }

    @Test
    void supportsMultilineMessagesAndSlashCommands() throws IOException {
        Path file = folder.resolve("said.jsonl");

        CliRun run = chat("one\\\ntwo\n/system Be short.\nthree\n/save " + file + "\n/what\n/help\n/exit\nnot read\n");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(savedMessages(file)).hasSize(3);
        assertThat(savedMessages(file).path(0).path("content").asText()).isEqualTo("Be short.");
        assertThat(savedMessages(file).path(1).path("content").asText()).isEqualTo("three");
        assertThat(run.err()).contains("no command /what").contains("/reset");
    }

    @Test
    void theOldestTurnsAreDroppedWhenTheContextIsFull() throws IOException {
        Path file = folder.resolve("said.jsonl");

        CliRun run = chat(("x".repeat(60) + "\n").repeat(4) + "/save " + file + "\n" + "y".repeat(400) + "\n");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.err()).contains("messages are dropped").contains("shorten the message");
        assertThat(savedMessages(file).size()).isLessThan(8);
        assertThat(savedMessages(file).path(0).path("role").asText()).isEqualTo("user");
    }

    @Test
    void questionsAndAnswersAreDroppedTogether() throws IOException {
        Conversation conversation = new Conversation("s");
        for (int i = 0; i < 3; i++) {
            conversation.addUserMessage("q" + i);
            conversation.addAssistantMessage("a" + i, false, ReasoningTags.ANGLE);
        }
        conversation.addUserMessage("q3");

        assertThat(conversation.truncateToFit(List::size, 5)).isEqualTo(4);

        assertThat(conversation.messages()).extracting(ChatMessage::content).containsExactly("s", "q2", "a2", "q3");
    }
}
