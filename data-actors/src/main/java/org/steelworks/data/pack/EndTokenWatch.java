package org.steelworks.data.pack;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.text.tokens.SpecialTokens;

/**
 * Warns once if converted documents get the end token although they end with another special token. Megatron's {@code
 * --append-eod} writes such documents when its tokenizer had another end token. Not thread-safe.
 */
final class EndTokenWatch {
    private final Map<Integer, String> specialTexts = new HashMap<>();
    private final Consumer<String> notices;
    private int previousEnd = -1;
    private boolean warned;

    EndTokenWatch(SpecialTokens special, Consumer<String> notices) {
        special.byText().forEach((text, id) -> specialTexts.put(id, text));
        this.notices = notices;
    }

    /** One document may end with a special token by chance, so the warning needs two in a row. */
    void see(InputFiles.Input file, PackBatch.Document document) {
        int[] ids = document.ids();
        if (warned || document.conversion().endsAdded() == 0) {
            return;
        }
        int end = ids[ids.length - 2];
        if (end == previousEnd && specialTexts.containsKey(end)) {
            warned = true;
            notices.accept("warning: documents of " + DisplayName.of(file.path()) + " already end with " + name(end)
                    + ", but get the tokenizer's end token " + name(ids[ids.length - 1])
                    + " too. If the first is their end token, pack again with --end-token " + end);
        }
        previousEnd = end;
    }

    private String name(int id) {
        return specialTexts.containsKey(id) ? specialTexts.get(id) + " (id " + id + ")" : "(id " + id + ")";
    }
}
