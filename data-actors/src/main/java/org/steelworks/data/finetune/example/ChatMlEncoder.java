package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.finetune.example.ChatEncoder.Encoded;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Encodes ChatML ({@link ChatTemplate}) by tokenizing each segment separately, like LLaMA-Factory, so that a response's
 * token IDs do not depend on its prompt.
 */
final class ChatMlEncoder implements ChatEncoder {

    private final MessageTokenizer textEncoder;
    private final String system;
    private final boolean trainOnNewline;
    private final int[] startIds;
    private final int[] endIds;
    private final int[] newlineIds;
    private final int[] assistantHeader;

    /**
     * @param system the default system message, or null
     * @param trainOnNewline whether the line feed after an answer's end token is part of the target
     */
    ChatMlEncoder(Tokenizer tokenizer, MessageTokenizer textEncoder, String system, boolean trainOnNewline) {
        this.textEncoder = textEncoder;
        this.system = system;
        this.trainOnNewline = trainOnNewline;
        this.startIds = tokenizer.encode(ChatTemplate.START);
        this.endIds = tokenizer.encode(ChatTemplate.END);
        this.newlineIds = tokenizer.encode("\n");
        this.assistantHeader = tokenizer.encode("assistant\n");
    }

    @Override
    public Encoded encodeConversation(
            ParsedConversation dialog, List<Boolean> lossFlags, boolean singleSample, int maxTokens) {
        List<EncodedTurn> turns = new ArrayList<>();
        TokenList source = new TokenList();
        boolean seenQuestion = false;
        for (ChatMessage message : withSystem(dialog)) {
            seenQuestion |= ExampleReader.isQuestion(message);
            if (!seenQuestion || !ExampleReader.isAnswer(message)) {
                appendMessage(source, message);
                continue;
            }
            int[] prompt = source.add(startIds).add(assistantHeader).drain();
            TokenList target = source.add(textEncoder.encode(message.text())).add(endIds);
            if (trainOnNewline) {
                target.add(newlineIds);
            }
            turns.add(new EncodedTurn(prompt, target.drain(), lossFlags.get(turns.size())));
            if (!trainOnNewline) {
                source.add(newlineIds);
            }
        }
        int[] trailingIds = source.drain();
        if (trailingIds.length > 0) {
            turns.add(new EncodedTurn(trailingIds, new int[0]));
        }
        return toEncoded(turns);
    }

    private static Encoded toEncoded(List<EncodedTurn> turns) {
        return new Encoded(List.of(turns), (use, text) -> use != Use.CALL_ID && use != Use.TOOL_NAME, false);
    }

    @Override
    public Encoded encodePrompt(ParsedConversation dialog) {
        TokenList ids = new TokenList();
        withSystem(dialog).forEach(message -> appendMessage(ids, message));
        return toEncoded(
                List.of(new EncodedTurn(ids.add(startIds).add(assistantHeader).drain(), new int[0])));
    }

    private void appendMessage(TokenList ids, ChatMessage message) {
        ids.add(startIds).add(textEncoder.encode(message.role() + "\n" + message.text()));
        ids.add(endIds).add(newlineIds);
    }

    private List<ChatMessage> withSystem(ParsedConversation dialog) {
        return new ChatTemplate(system).withSystem(dialog.withInlineReasoning().messages(), dialog.tools());
    }
}
