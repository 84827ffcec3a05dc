package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.finetune.example.ChatEncoder.Encoded;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.Talk;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Encodes ChatML ({@link ChatTemplate}) by tokenizing each segment separately, like LLaMA-Factory, so that a response's
 * token IDs do not depend on its prompt.
 */
final class ChatMlEncoder implements ChatEncoder {

    private final MessageText texts;
    private final String system;
    private final boolean trainOnNewline;
    private final int[] start;
    private final int[] end;
    private final int[] newline;
    private final int[] assistantHeader;

    /**
     * @param system the default system message, or null
     * @param trainOnNewline whether the line feed after an answer's end token is part of the target
     */
    ChatMlEncoder(Tokenizer tokenizer, MessageText texts, String system, boolean trainOnNewline) {
        this.texts = texts;
        this.system = system;
        this.trainOnNewline = trainOnNewline;
        this.start = tokenizer.encode(ChatTemplate.START);
        this.end = tokenizer.encode(ChatTemplate.END);
        this.newline = tokenizer.encode("\n");
        this.assistantHeader = tokenizer.encode("assistant\n");
    }

    @Override
    public Encoded conversation(Talk talk, List<Boolean> trained, boolean whole, int limit) {
        List<EncodedTurn> turns = new ArrayList<>();
        TokenList source = new TokenList();
        boolean seenQuestion = false;
        for (ChatMessage message : withSystem(talk)) {
            seenQuestion |= ExampleReader.isQuestion(message);
            if (!seenQuestion || !ExampleReader.isAnswer(message)) {
                read(source, message);
                continue;
            }
            int[] prompt = source.add(start).add(assistantHeader).drain();
            TokenList target = source.add(texts.ids(message.text())).add(end);
            if (trainOnNewline) {
                target.add(newline);
            }
            turns.add(new EncodedTurn(prompt, target.drain(), trained.get(turns.size())));
            if (!trainOnNewline) {
                source.add(newline);
            }
        }
        int[] rest = source.drain();
        if (rest.length > 0) {
            turns.add(new EncodedTurn(rest, new int[0]));
        }
        return coded(turns);
    }

    private static Encoded coded(List<EncodedTurn> turns) {
        return new Encoded(List.of(turns), (use, text) -> use != Use.CALL_ID && use != Use.TOOL_NAME, false);
    }

    @Override
    public Encoded prompt(Talk talk) {
        TokenList ids = new TokenList();
        withSystem(talk).forEach(message -> read(ids, message));
        return coded(List.of(new EncodedTurn(ids.add(start).add(assistantHeader).drain(), new int[0])));
    }

    private void read(TokenList ids, ChatMessage message) {
        ids.add(start).add(texts.ids(message.role() + "\n" + message.text()));
        ids.add(end).add(newline);
    }

    private List<ChatMessage> withSystem(Talk talk) {
        return new ChatTemplate(system).withSystem(talk.withInlineReasoning().messages(), talk.tools());
    }
}
