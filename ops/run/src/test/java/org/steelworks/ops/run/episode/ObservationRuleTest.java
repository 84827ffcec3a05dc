package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.run.episode.ScriptedGame.json;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.run.episode.Environment.Reply;

class ObservationRuleTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    {"result": {"content": [{"text": "a"}, {"type": "image"}, {"text": "b"}]}} | a~[image]~b | false
                    {"result": {"content": [{"text": "no"}], "is_error": true}}                | no          | true
                    {"result": {"content": [], "data": []}}                                    | []          | false
                    {"result": "plain", "error": null}                                         | plain       | false
                    {"result": {"rows": 2}}                                                    | {"rows":2}  | false
                    {"result": null, "error": {"error_type": "timeout", "message": "late"}}    | late        | true
                    {"screen": "menu", "metadata": {"result": "secret"}}                       | menu        | false
                    {"tool_name": "f", "result": "ok", "error": "", "lives": 2}                | ok~{"lives":2} | false
                    {"metadata": {"error": "too many steps"}}                                  | too many steps | true
                    """)
    void shouldShowAToolsResultOrError(String observation, String text, boolean isError) {
        assertThat(ObservationRule.toolReply(json("{\"observation\": " + observation + "}"), new ObservationView("")))
                .isEqualTo(new Reply(text.replace('~', '\n'), null, false, isError));
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 0", "-2, -2", "0.25, 0.25", "null,"})
    void shouldReadEveryKindOfReward(String reward, Double expected) {
        assertThat(ObservationRule.reply(json("{\"reward\": " + reward + "}"), new ObservationView(""))
                        .reward())
                .isEqualTo(expected);
    }
}
