package org.steelworks.ops.cli.finetune;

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
    private static final List<String> REASONING_TOKENS =
            IntStream.rangeClosed(1, 40).mapToObj(i -> "(" + i + ")").toList();

    public static final String REASONING = String.join("", REASONING_TOKENS);

    private TinyReasoner() {}

    /**
     * @param promptOpensThinkBlock whether the generation prompt ends with an opening think tag
     * @param tagsAreSpecialTokens whether the think tags are special tokens
     */
    public static Path write(Path folder, boolean promptOpensThinkBlock, boolean tagsAreSpecialTokens)
            throws IOException {
        String template =
                "{% for m in messages %}{{ m.role }}:{{ m.content.split('</think>')[-1] }}<|im_end|>{% endfor %}"
                        + "{% if add_generation_prompt %}assistant:" + (promptOpensThinkBlock ? "<think>" : "")
                        + "{% endif %}";
        List<String> pieces = new ArrayList<>(List.of("<think>", "</think>", "\n\n", "ok"));
        pieces.addAll(1, REASONING_TOKENS);
        return ScriptedModel.write(
                folder, template, tagsAreSpecialTokens ? Set.of("<think>", "</think>") : Set.of(), pieces);
    }
}
