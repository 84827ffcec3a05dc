package org.steelworks.ops.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.ops.serve.ScriptedModel;

/**
 * A scripted model that emits a think block and then answers "ok". If the prompt already opens or closes the think
 * block, the model continues from that point.
 */
public final class TinyReasoner {
    /** The reasoning tokens. There are more of them than exact-match evaluation allows for the answer "ok". */
    private static final List<String> STEPS =
            IntStream.rangeClosed(1, 40).mapToObj(i -> "(" + i + ")").toList();

    public static final String REASONING = String.join("", STEPS);

    private TinyReasoner() {}

    /**
     * @param opens whether the generation prompt ends with an opening think tag
     * @param special whether the think tags are special tokens
     */
    public static Path write(Path folder, boolean opens, boolean special) throws IOException {
        String template =
                "{% for m in messages %}{{ m.role }}:{{ m.content.split('</think>')[-1] }}<|im_end|>{% endfor %}"
                        + "{% if add_generation_prompt %}assistant:" + (opens ? "<think>" : "") + "{% endif %}";
        List<String> pieces = new ArrayList<>(List.of("<think>", "</think>", "\n\n", "ok"));
        pieces.addAll(1, STEPS);
        return ScriptedModel.write(folder, template, special ? Set.of("<think>", "</think>") : Set.of(), pieces);
    }
}
