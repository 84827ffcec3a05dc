package org.steelworks.data.finetune.row;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.SpecialTokenMatcher;

/** Finds chat markers in the messages of an example, which show that a chat template was applied before. Immutable. */
public final class ChatMarkers {
    /** The turn markers of common templates. The data may have been prepared for another model. */
    private static final List<String> TURN_MARKERS = List.of(
            "<|im_start|>",
            "<|im_end|>",
            "<|endoftext|>",
            "<|begin_of_text|>",
            "<|start_header_id|>",
            "<|eot_id|>",
            "<|user|>",
            "<|assistant|>",
            "<|end|>",
            "<start_of_turn>",
            "<end_of_turn>",
            "<|turn>",
            "<turn|>",
            "[|user|]",
            "[|assistant|]",
            "[|endofturn|]",
            "[INST]",
            "[/INST]",
            "<｜User｜>",
            "<｜Assistant｜>",
            "<｜end▁of▁sentence｜>");

    /** Finds the markers that are known without a tokenizer. */
    public static final ChatMarkers COMMON = new ChatMarkers(List.of());

    private final SpecialTokenMatcher markers;

    /** @param specialTokens further markers. The tags of a reasoning block belong in a message, and are ignored */
    public ChatMarkers(Collection<String> specialTokens) {
        this.markers = new SpecialTokenMatcher(Stream.concat(TURN_MARKERS.stream(), specialTokens.stream())
                .filter(token -> !ReasoningTags.ALL.contains(token))
                .toList());
    }

    /** Returns the first marker in an example, or an empty string. */
    public String firstIn(Example example) {
        Stream<ChatMessage> answers =
                example instanceof Example.Pair pair ? Stream.of(pair.chosen(), pair.rejected()) : Stream.empty();
        return Stream.concat(example.conversation().messages().stream(), answers)
                .flatMap(message -> markers.firstIn(message.content()).stream())
                .findFirst()
                .orElse("");
    }

    /** Counts the rows with markers. Not thread-safe. */
    public static final class Tally {
        private long rows;
        private String first = "";

        /** @param marker the result of {@link #firstIn} */
        public void add(String marker, String location) {
            if (!marker.isEmpty() && rows++ == 0) {
                first = InputReport.escapeControlCharacters(marker + " in " + location);
            }
        }

        public Optional<String> warning() {
            return rows == 0
                    ? Optional.empty()
                    : Optional.of(String.format(
                            Locale.ROOT,
                            "%,d %s chat markers, such as %s. The chat template adds its own, so remove them"
                                    + " unless they are meant as content",
                            rows,
                            rows == 1 ? "row already has" : "rows already have",
                            first));
        }
    }
}
