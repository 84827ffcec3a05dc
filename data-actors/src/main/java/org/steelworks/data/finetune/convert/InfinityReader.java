package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.function.ToIntFunction;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Selects the Chinese conversations of Infinity-Instruct that fit Steel-LLM's sequence length. */
final class InfinityReader implements RawReader {
    /** The exclusive limit on a conversation's tokens. */
    private static final int TOKEN_LIMIT = 768;

    private final ToIntFunction<String> tokenCounter;

    /** @param tokenCounter counts the tokens of a text */
    InfinityReader(ToIntFunction<String> tokenCounter) {
        this.tokenCounter = tokenCounter;
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        if (!Fields.text(record, "langdetect").equals("zh-cn")) {
            return new RawRecord.Skipped("another language than zh-cn");
        }
        JsonNode turns = Conversation.requiredTurns(record, "conversations", "from", "value");
        StringBuilder fullText = new StringBuilder();
        turns.forEach(turn -> fullText.append(turn.path("value").textValue()));
        return tokenCounter.applyAsInt(fullText.toString()) < TOKEN_LIMIT
                ? ExampleLine.conversation(turns)
                : new RawRecord.Skipped(TOKEN_LIMIT + " tokens or more");
    }
}
