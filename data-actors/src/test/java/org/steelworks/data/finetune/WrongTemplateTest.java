package org.steelworks.data.finetune;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.text.chat.template.JinjaTemplate;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Fuzzes the chat template renderer, which must either render or cleanly reject every template. The test is in this
 * module because the {@code text} module cannot use the fuzzer's test kit.
 */
@ExtendWith(SeedExtension.class)
class WrongTemplateTest implements Fuzzed {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final LocalDateTime NOW = LocalDateTime.of(2025, 3, 7, 14, 5, 9);

    /**
     * The allocation limit in bytes. It allows for the temporary objects of a template that runs until the step limit.
     */
    private static final long MAX_MEMORY = 2L << 30;

    @Test
    void shouldRenderOrRefuseAnyTemplate(Random random) throws Exception {
        readers(null).get(0).run(1_000, random);
    }

    @Override
    public List<MalformedInputs> readers(Path folder) throws IOException {
        JsonNode cases = JSON.readTree(getClass().getResource("/chat/cases.json"));
        Map<String, Object> values = JSON.convertValue(cases.path("values"), new TypeReference<>() {});
        values.putAll(JSON.convertValue(cases.path("given"), new TypeReference<Map<String, Object>>() {}));
        values.put("messages", JSON.convertValue(cases.at("/chats/0/messages"), Object.class));
        List<byte[]> samples = cases.findValuesAsText("template").stream()
                .distinct()
                .map(text -> text.getBytes(UTF_8))
                .toList();
        return List.of(new MalformedInputs(samples, null, MAX_MEMORY, input -> {
            try {
                JinjaTemplate.of(new String(input, UTF_8)).render(values, NOW);
            } catch (UnknownConstruct | RefusedConversation refusal) {
                assertThat(refusal.getMessage()).isNotNull();
            }
        }));
    }
}
