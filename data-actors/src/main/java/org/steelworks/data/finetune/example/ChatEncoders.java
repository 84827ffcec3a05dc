package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatMlRule;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Creates the encoder for a recipe's chat template. Rejects a template that uses special tokens missing from the
 * tokenizer.
 */
final class ChatEncoders {
    /**
     * Matches the usual special-token syntax. Excludes the role headers of Zephyr and TinyLlama, which look the same
     * but are plain text.
     */
    private static final Pattern SPECIAL_TOKEN =
            Pattern.compile("(?!<\\|(?:system|user|assistant)\\|>\n)<\\|[^|<>\\s]+\\|>");

    private static final ParsedConversation PROBE_CONVERSATION = new ParsedConversation(
            List.of(new ChatMessage("user", "One?"), new ChatMessage("assistant", "Two.")),
            null,
            ParsedConversation.Form.ROLES);

    private ChatEncoders() {}

    /** @throws InvalidTokenizer if the template and the tokenizer are incompatible */
    static ChatEncoder of(RowsRequest request, Tokenizer tokenizer) throws IOException {
        String name = request.examples().template();
        boolean parseSpecialTokens = request.examples().specialInText().equals("token");
        ChatTemplateText text = request.template();
        try {
            ModelTemplate template = ModelTemplate.of(text.text(), text.tokens());
            Optional<ChatTemplate> chatMlTemplate =
                    name.startsWith(ExamplesSpec.QWEN) ? ChatMlRule.decide(template) : Optional.empty();
            if (chatMlTemplate.isEmpty()) {
                return templateEncoder(tokenizer, text, template, parseSpecialTokens, false);
            }
            ChatEncoder segmentEncoder = chatMlEncoder(tokenizer, name, chatMlTemplate.get(), parseSpecialTokens);
            // Check that encoding segment by segment matches encoding the full text. SentencePiece prepends a space to
            // each segment.
            int[] fullTextIds = tokenizer.encode(chatMlTemplate.get().render(PROBE_CONVERSATION.messages()));
            List<EncodedTurn> turns = segmentEncoder
                    .encodeConversation(PROBE_CONVERSATION, List.of(true), false, Integer.MAX_VALUE)
                    .samples()
                    .get(0);
            return name.equals("qwen-2024") || Arrays.equals(EncodedTurn.concatenate(turns), fullTextIds)
                    ? segmentEncoder
                    : templateEncoder(tokenizer, text, template, parseSpecialTokens, true);
        } catch (UnknownConstruct e) {
            throw new InvalidTokenizer(text.where() + ": this chat template cannot be run, for " + e.getMessage()
                    + ", which is not known; set data.template to plain");
        }
    }

    private static ChatEncoder chatMlEncoder(
            Tokenizer tokenizer, String name, ChatTemplate format, boolean parseSpecialTokens) throws InvalidTokenizer {
        for (String token : List.of(ChatTemplate.START, ChatTemplate.END)) {
            requireToken(tokenizer, token, "data.template " + name);
        }
        Set<String> special = new HashSet<>(tokenizer.specialTokens().byText().keySet());
        special.addAll(List.of(ChatTemplate.START, ChatTemplate.END));
        return new ChatMlEncoder(
                tokenizer,
                new MessageTokenizer(tokenizer, special, parseSpecialTokens),
                format.system(),
                !name.equals("qwen-2024"));
    }

    private static ChatEncoder templateEncoder(
            Tokenizer tokenizer,
            ChatTemplateText text,
            ModelTemplate template,
            boolean parseSpecialTokens,
            boolean isQwen)
            throws InvalidTokenizer {
        ChatRenderer renderer = tokenizer.renderer(template);
        try {
            Matcher specialTokens =
                    SPECIAL_TOKEN.matcher(template.render(PROBE_CONVERSATION.messages(), true, ModelTemplate.FIXED_DATE)
                            .toString());
            while (specialTokens.find()) {
                requireToken(tokenizer, specialTokens.group(), text.where());
            }
        } catch (RefusedConversation e) {
            throw new InvalidTokenizer(text.where() + ": this chat template rejects a question with its answer ("
                    + e.getMessage() + "); set data.template to plain");
        }
        if (renderer.endToken().isEmpty()) {
            throw new InvalidTokenizer(text.where()
                    + ": this chat template writes no special token after an answer, so no model could learn to end"
                    + " one; set data.template to plain");
        }
        return new TemplateEncoder(tokenizer, renderer, parseSpecialTokens, isQwen);
    }

    private static void requireToken(Tokenizer tokenizer, String token, String requiredBy) throws InvalidTokenizer {
        if (tokenizer.encode(token).length != 1) {
            throw new InvalidTokenizer(tokenizer + " has no token " + token + ", which " + requiredBy
                    + " needs; name a tokenizer that has it with model.tokenizer, or set data.template to plain");
        }
    }
}
