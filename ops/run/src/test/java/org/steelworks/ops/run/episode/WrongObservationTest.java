package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;
import static org.steelworks.ops.run.episode.ScriptedGame.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;

/** Whatever JSON an environment sends gives a reply, tools or a fault. */
@ExtendWith(SeedExtension.class)
class WrongObservationTest implements Fuzzed {
    @Test
    void shouldReadOrRefuseAnyMessage(Random random, @TempDir Path folder) throws Exception {
        readers(folder).get(0).run(5_000, random);
    }

    @Override
    public List<MalformedInputs> readers(Path folder) {
        ScriptedGame game = new ScriptedGame.Tools(() -> 0);
        List<byte[]> samples = Stream.of(
                        game.reset(json("{}")),
                        game.step(json("{\"type\": \"list_tools\"}")),
                        game.step(json("{}")),
                        ScriptedGame.toolResult("a", 0.5, true),
                        "{\"data\": {\"message\": \"a\", \"errors\": [{\"loc\": [\"b\", 0], \"msg\": \"c\"}]}}",
                        ScriptedGame.MESSAGE_SCHEMA)
                .map(sample -> sample.getBytes(StandardCharsets.UTF_8))
                .toList();
        return List.of(new MalformedInputs(samples, EnvironmentFault.class, 16L << 20, WrongObservationTest::read));
    }

    private static void read(byte[] input) {
        JsonNode message;
        try {
            message = JSON.readTree(new String(input, StandardCharsets.UTF_8));
        } catch (JsonProcessingException refusedBySocket) {
            return;
        }
        JsonNode data = message.path("data");
        assertThat(ObservationRule.errorText(data)).isNotNull();
        assertThat(ObservationRule.toolReply(data, new ObservationView("")).text())
                .isNotNull();
        if (data.at("/observation/tools").isArray()) {
            assertThat(ActionSpace.ofTools(data.at("/observation/tools")).tools())
                    .isNotEmpty();
        } else if (message instanceof ObjectNode schema) {
            assertThat(ActionSpace.ofSchema(schema).tools()).hasSizeLessThan(2);
        }
    }
}
