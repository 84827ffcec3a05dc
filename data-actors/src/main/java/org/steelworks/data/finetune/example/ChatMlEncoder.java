package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Collections;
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
        List<int[]> source = new ArrayList<>();
        boolean seenQuestion = false;
        for (ChatMessage message : withSystem(dialog)) {
            seenQuestion |= ExampleReader.isQuestion(message);
            if (!seenQuestion || !ExampleReader.isAnswer(message)) {
                appendMessage(source, message);
                continue;
            }
            Collections.addAll(source, startIds, assistantHeader);
            int[] prompt = EncodedTurn.join(source);
            source.clear();
            List<int[]> target = new ArrayList<>(List.of(textEncoder.encode(message.text()), endIds));
            (trainOnNewline ? target : source).add(newlineIds);
            turns.add(new EncodedTurn(prompt, EncodedTurn.join(target), lossFlags.get(turns.size())));
        }
        int[] trailingIds = EncodedTurn.join(source);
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
        List<int[]> ids = new ArrayList<>();
        withSystem(dialog).forEach(message -> appendMessage(ids, message));
        Collections.addAll(ids, startIds, assistantHeader);
        return toEncoded(List.of(new EncodedTurn(EncodedTurn.join(ids), new int[0])));
    }

    private void appendMessage(List<int[]> ids, ChatMessage message) {
        Collections.addAll(
                ids, startIds, textEncoder.encode(message.role() + "\n" + message.text()), endIds, newlineIds);
    }

    private List<ChatMessage> withSystem(ParsedConversation dialog) {
        return new ChatTemplate(system).withSystem(dialog.withInlineReasoning().messages(), dialog.tools());
    }
}
