package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatMlRule;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.OwnTemplate;
import org.steelworks.text.chat.SpelledTokens;
import org.steelworks.text.chat.Talk;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/** Finds the chat format that a recipe names, and refuses one whose special tokens the tokenizer lacks. */
final class ChatCoders {
    /** How special tokens are usually spelled. The role lines of Zephyr and TinyLlama look the same, but are plain text. */
    private static final Pattern SPECIAL = Pattern.compile("(?!<\\|(?:system|user|assistant)\\|>\n)<\\|[^|<>\\s]+\\|>");

    private static final Talk TRIED = new Talk(
            List.of(new ChatMessage("user", "One?"), new ChatMessage("assistant", "Two.")), null, Talk.Form.ROLES);

    private ChatCoders() {}

    /** @throws InvalidTokenizer where template and tokenizer do not go together, before anything is encoded */
    static ChatCoder of(RowsRequest request, Tokenizer tokenizer) throws IOException {
        String name = request.examples().template();
        boolean takesTokens = request.examples().specialInText().equals("token");
        ChatTemplateText text = request.template();
        try {
            OwnTemplate own = OwnTemplate.of(text.text(), text.tokens());
            Optional<ChatTemplate> known = ChatMlRule.decide(own);
            if (known.isEmpty()) {
                return own(tokenizer, text, own, takesTokens);
            }
            ChatCoder pieces = chatMl(tokenizer, name, known.get(), takesTokens);
            // SentencePiece tokenizers put a space before each piece that is encoded alone
            int[] whole = tokenizer.encode(known.get().render(TRIED.messages()));
            return name.equals("qwen-2024") || Arrays.equals(CodedTurn.joined(pieces.turns(TRIED)), whole)
                    ? pieces
                    : own(tokenizer, text, own, takesTokens);
        } catch (UnknownConstruct e) {
            throw new InvalidTokenizer(text.where() + ": this chat template cannot be run, for " + e.getMessage()
                    + ", which is not known; set data.template to qwen");
        }
    }

    private static ChatCoder chatMl(Tokenizer tokenizer, String name, ChatTemplate format, boolean takesTokens)
            throws InvalidTokenizer {
        for (String token : List.of(ChatTemplate.START, ChatTemplate.END)) {
            require(tokenizer, token, "data.template " + name);
        }
        Set<String> special = new HashSet<>(tokenizer.special().byText().keySet());
        special.addAll(List.of(ChatTemplate.START, ChatTemplate.END));
        return new ChatMlCoder(
                tokenizer,
                new MessageText(tokenizer, special, takesTokens),
                format.system(),
                !name.equals("qwen-2024"));
    }

    private static ChatCoder own(Tokenizer tokenizer, ChatTemplateText text, OwnTemplate own, boolean takesTokens)
            throws InvalidTokenizer {
        SpelledTokens special = new SpelledTokens(tokenizer.special().byText().keySet());
        try {
            Matcher spelled = SPECIAL.matcher(own.write(TRIED, true).toString());
            while (spelled.find()) {
                require(tokenizer, spelled.group(), text.where());
            }
        } catch (RefusedConversation e) {
            throw new InvalidTokenizer(text.where() + ": this chat template rejects a question with its answer ("
                    + e.getMessage() + "); set data.template to qwen");
        }
        if (special.first(own.behindAnswer()).isEmpty()) {
            throw new InvalidTokenizer(text.where()
                    + ": this chat template writes no special token after an answer, so no model could learn to end"
                    + " one; set data.template to qwen");
        }
        return new TemplateCoder(tokenizer, own, special, takesTokens);
    }

    private static void require(Tokenizer tokenizer, String token, String user) throws InvalidTokenizer {
        if (tokenizer.encode(token).length != 1) {
            throw new InvalidTokenizer(tokenizer + " has no token " + token + ", which " + user
                    + " needs; name a tokenizer that has it with model.tokenizer, or set data.template to one that"
                    + " fits this tokenizer");
        }
    }
}
