package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.eval.inference.ModelDevice;

/**
 * Starts a server with an API key and scripted models. The tokenizer has one token for each byte of a prompt.
 *
 * <ul>
 *   <li>{@code talks} reasons and then writes two tokens. It cannot write {@code ~}, which is one of its stop tokens.
 *       If the last message is "echo", its template raises an error that shows the tools and messages.
 *   <li>{@code calls} reasons, writes a text and calls {@code tide} twice.
 * </ul>
 */
final class ScriptedServer {
    static final String API_KEY = "key-of-this-test";

    private static final String TEMPLATE =
            "{{ tools | tojson if tools }}{% for m in messages %}{{ m.role }}:{{ m.reasoning_content }}"
                    + "{{ m.tool_call_id }}{{ m.content or '' }}{% for c in m.tool_calls %}<call>{{ c.function | tojson }}</call>"
                    + "{% endfor %}<|im_end|>{% endfor %}{% if add_generation_prompt %}assistant:"
                    + "{{ '<think></think>\\n' if enable_thinking is false }}{% endif %}";
    private static final String ECHO =
            "{{ raise_exception([tools, messages] | tojson) if messages[-1].content == 'echo' }}";

    private ScriptedServer() {}

    static Serving start(Path folder) throws IOException {
        Path talks = ScriptedModel.write(
                folder.resolve("talks"),
                ECHO + TEMPLATE,
                Set.of(),
                List.of("<think>", "Hm.", "</think>", "At ", "six."));
        ObjectMapper json = new ObjectMapper();
        ObjectNode config =
                (ObjectNode) json.readTree(talks.resolve("config.json").toFile());
        config.putArray("eos_token_id").add(261).add((int) '~');
        json.writeValue(talks.resolve("config.json").toFile(), config);
        String call = "<call>{\"name\": \"tide\", \"arguments\": {\"port\": \"Oslo\"}}</call>";
        Path calls = ScriptedModel.write(
                folder.resolve("calls"),
                TEMPLATE,
                Set.of(),
                List.of("<think>", "Hm.", "</think>", "Wait.", call, call.replace("Oslo", "Bergen")));
        return Serving.start(new Serving.Options(
                List.of(talks.toString(), calls.toString()),
                null,
                "127.0.0.1",
                0,
                Optional.of(API_KEY),
                Optional.empty(),
                ModelDevice.cpu(1),
                1L << 30,
                4,
                64));
    }
}
