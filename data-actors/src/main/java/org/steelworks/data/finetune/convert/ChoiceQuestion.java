package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;

/**
 * A multiple-choice question.
 *
 * @param options the option texts, in letter order
 * @param answer the index of the correct option
 */
record ChoiceQuestion(String question, List<String> options, int answer) {
    /** The number of options in Steel-LLM's questions. */
    static final int OPTION_COUNT = 4;

    /** Parses OpenBookQA and ARC, in their table or upstream JSON layout. The answer is given by its label. */
    static ChoiceQuestion parseLabelled(JsonNode record) throws MalformedRecord {
        String stemKey = record.has("question_stem") ? "question_stem" : "question";
        JsonNode questionNode = Fields.required(record, stemKey);
        JsonNode choices = Fields.required(questionNode.isObject() ? questionNode : record, "choices");
        String question = questionNode.isObject()
                ? Conversation.requiredText(questionNode, "stem")
                : Conversation.requiredText(record, stemKey);
        List<String> labels = new ArrayList<>();
        List<String> options = new ArrayList<>();
        if (choices.isArray()) {
            for (JsonNode choice : choices) {
                labels.add(Conversation.requiredText(choice, "label"));
                options.add(Conversation.requiredText(choice, "text"));
            }
        } else {
            labels.addAll(texts(choices, "label"));
            options.addAll(texts(choices, "text"));
        }
        String key = Conversation.requiredText(record, "answerKey");
        int answer = labels.indexOf(key);
        if (answer < 0 || answer >= options.size()) {
            throw new MalformedRecord("answer \"" + key + "\" is none of the choices " + labels);
        }
        return new ChoiceQuestion(question, options, answer);
    }

    /** Parses LogiQA, in its tabular layout or that of LogiQA 2.0. The answer is a 0-based index. */
    static ChoiceQuestion parseLogiQa(JsonNode record) throws MalformedRecord {
        boolean isVersion2 = record.has("text");
        String context = Conversation.requiredText(record, isVersion2 ? "text" : "context");
        String query = Conversation.requiredText(record, isVersion2 ? "question" : "query");
        String key = isVersion2 ? "answer" : "correct_option";
        List<String> options = texts(record, "options");
        JsonNode answer = Fields.required(record, key);
        if (!answer.isIntegralNumber() || answer.asInt(-1) < 0 || answer.asInt() >= options.size()) {
            throw new MalformedRecord("key \"" + key + "\" is " + answer + ", expected the place of one of "
                    + options.size() + " options");
        }
        return new ChoiceQuestion("context:" + context + "\n question:" + query, options, answer.asInt());
    }

    /** The letter of the right option. */
    String letter() {
        return letter(answer);
    }

    /** Whether the correct option is one of A to D. */
    boolean isAnswerable() {
        return answer < OPTION_COUNT;
    }

    /** Formats options A to D, one per line. */
    String formattedOptions() {
        StringBuilder formattedOptions = new StringBuilder();
        for (int i = 0; i < Math.min(OPTION_COUNT, options.size()); i++) {
            formattedOptions
                    .append(letter(i))
                    .append(". ")
                    .append(options.get(i))
                    .append('\n');
        }
        return formattedOptions.toString();
    }

    private static String letter(int index) {
        return Character.toString('A' + index);
    }

    private static List<String> texts(JsonNode object, String key) throws MalformedRecord {
        List<String> texts = new ArrayList<>();
        for (JsonNode text : Fields.list(object, key)) {
            if (!text.isTextual()) {
                throw new MalformedRecord("key \"" + key + "\" holds " + Fields.kind(text) + ", expected strings");
            }
            texts.add(text.textValue());
        }
        return texts;
    }
}
