package org.steelworks.data.read.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;

class GenericReaderTest {
    private static final String SYSTEM = "<|im_start|>system\nYou are a helpful assistant.<|im_end|>\n";

    private static RawRecord read(String json) {
        return read(json, TextField.TEXT);
    }

    private static RawRecord read(String json, TextField field) {
        RawLine line = new RawLine(1, 0, json.replace('\'', '"').getBytes(UTF_8), "", false);
        return RawFormat.RECORDS.parser(ReadingRules.CORRECTED, field).parse(line);
    }

    private static RawRecord chat(String... turns) {
        StringBuilder text = new StringBuilder();
        for (String turn : turns) {
            int colon = turn.indexOf(':');
            text.append(text.isEmpty() ? "" : "<|im_end|>\n");
            text.append("<|im_start|>").append(turn, 0, colon).append('\n').append(turn.substring(colon + 1));
        }
        boolean hasSystemTurn = turns[0].startsWith("system:");
        return new RawRecord.Text((hasSystemTurn ? "" : SYSTEM) + text);
    }

    @Test
    void shouldPreferTheTextFieldToOtherFields() {
        assertThat(
                        read(
                                "{'title': 't', 'summary': 's', 'text': 'The text.', 'messages': [{'role': 'user', 'content': 'x'}]}"))
                .isEqualTo(new RawRecord.Text("The text."));
        assertThat(read("{' TEXT ': 'The text.'}")).isEqualTo(new RawRecord.Text("The text."));
        assertThat(read("{'ｔｅｘｔ': 'The text.'}")).isEqualTo(new RawRecord.Text("The text."));
        assertThat(read("{'url': 'u', 'content': 'A page.'}")).isEqualTo(new RawRecord.Text("A page."));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{'conversations': [{'from': 'human', 'value': 'Q'}, {'from': 'gpt', 'value': 'A'}]}",
                "{'Conversations': [{'From': 'User', 'Value': 'Q'}, {'From': 'ASSISTANT', 'Value': 'A'}]}",
                "{'messages': [{'role': 'user', 'content': 'Q'}, {'role': 'assistant', 'content': 'A'}]}",
                "{'messages': [{'role': 'user', 'content': [{'type': 'text', 'text': 'Q'}]}, {'role': 'bot', 'content': 'A'}]}",
                "{'conversation': [{'human': 'Q', 'assistant': 'A'}]}",
                "{'dialog': ['Q', 'A']}",
                "{'prompt': 'Q', 'completion': 'A'}",
                "{'prompt': [{'role': 'user', 'content': 'Q'}], 'completion': [{'role': 'assistant', 'content': 'A'}]}",
                "{'question': 'Q', 'answer': 'A'}",
                "{'Question ': 'Q', 'ANSWER': 'A'}",
                "{'instruction': 'Q', 'input': '', 'output': 'A'}",
                "{'问题': 'Q', '回答': 'A'}",
                "{'title': 'Q', 'answer': 'A'}"
            })
    void shouldReadCommonChatAndQaSchemas(String json) {
        assertThat(read(json)).isEqualTo(chat("user:Q", "assistant:A"));
    }

    @Test
    void shouldKeepEveryTurnThatHasText() {
        assertThat(read("{'system': 'S', 'instruction': 'I', 'input': 'N', 'output': 'O', 'history': [['Q', 'A']]}"))
                .isEqualTo(chat("system:S", "user:Q", "assistant:A", "user:I\nN", "assistant:O"));
        assertThat(read("{'tools': [{'name': 'f'}], 'conversations': [{'from': 'human', 'value': 'Q'},"
                        + " {'from': 'function_call', 'value': 'C'}, {'from': 'observation', 'value': 'R'},"
                        + " {'from': 'gpt', 'value': 'A'}, {'from': 'narrator', 'value': 'N'}]}"))
                .isEqualTo(chat(
                        "system:[{\"name\":\"f\"}]", "user:Q", "assistant:C", "tool:R", "assistant:A", "narrator:N"));
        assertThat(read("{'conversations': [{'from': 'gpt', 'value': 'A'}, {'from': 'human', 'value': 'Q'}]}"))
                .as("roles are not inferred from turn order")
                .isEqualTo(chat("assistant:A", "user:Q"));
    }

    @Test
    void shouldSkipOrRejectRecordsWithoutText() {
        assertThat(read("{'conversations': []}")).isEqualTo(new RawRecord.Skipped("no turn has text"));
        assertThat(read("{'instruction': '', 'output': ' '}")).isEqualTo(new RawRecord.Skipped("no turn has text"));
        assertThat(read("{'text': ' '}")).isEqualTo(new RawRecord.Skipped("text is blank"));
        assertThat(read("{'text': null}")).isEqualTo(new RawRecord.Skipped("text is null"));
        assertThat(read("{'id': 7, 'url': 'u'}"))
                .isEqualTo(
                        new RawRecord.Malformed("no field holds a text (it has id, url); name it with --text-field"));
    }

    @Test
    void shouldUseTheFirstConfiguredTextFieldPresent() {
        TextField field = new TextField("body, data.words");

        assertThat(read("{'body': 'B', 'text': 'T'}", field)).isEqualTo(new RawRecord.Text("B"));
        assertThat(read("{'data': {'words': 'W'}}", field)).isEqualTo(new RawRecord.Text("W"));
        assertThat(read("{'text': 'T'}", field)).isEqualTo(new RawRecord.Text("T"));
    }
}
