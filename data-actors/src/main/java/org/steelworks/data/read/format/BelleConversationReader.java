package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;

/**
 * Converts BELLE conversations to chat text. A {@code human} turn at an even index is a question, and an
 * {@code assistant} turn at an odd index is an answer. Other turns are dropped. Question i is paired with answer i.
 */
final class BelleConversationReader implements RawReader {
    private final ChatText chat;

    BelleConversationReader(ReadingRules rules) {
        this.chat = new ChatText(rules);
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        if (!record.has("conversations")) {
            return new RawRecord.Skipped("no key \"conversations\"");
        }
        JsonNode items = Fields.list(record, "conversations");
        List<String> questions = new ArrayList<>();
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            JsonNode item = items.get(i);
            String from = Fields.text(item, "from");
            if (isQuestion(i, from)) {
                questions.add(SourceText.clean(Fields.text(item, "value")));
            } else if (isAnswer(i, from)) {
                answers.add(SourceText.clean(Fields.text(item, "value")));
            }
        }
        return SourceText.keepIfLongEnough(chat.conversation(questions, answers));
    }

    private static boolean isQuestion(int index, String from) {
        return index % 2 == 0 && from.equals("human");
    }

    private static boolean isAnswer(int index, String from) {
        return index % 2 == 1 && from.equals("assistant");
    }

    /** Returns the unused fields, and the unpaired turns labeled by speaker. */
    @Override
    public List<String> omittedFields(JsonNode record) {
        List<String> names = new ArrayList<>(Fields.nonEmptyExcept(record, "conversations"));
        JsonNode items = record.path("conversations");
        List<String> questions = new ArrayList<>();
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            String from = items.get(i).path("from").asText();
            List<String> target = isQuestion(i, from) ? questions : isAnswer(i, from) ? answers : names;
            target.add("conversations, a turn of " + from);
        }
        int pairs = Math.min(questions.size(), answers.size());
        names.addAll(questions.subList(pairs, questions.size()));
        names.addAll(answers.subList(pairs, answers.size()));
        return names;
    }
}
