package org.steelworks.ops.run.episode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.data.finetune.example.ThinkingRule;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.Detokenizer;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The chat template of episodes, with what follows from it.
 *
 * @param markupIds the special tokens that keep their text in a turn, because they mark reasoning or calls
 * @param parsesSpecialTokens whether a special token's text in a row's messages becomes that token
 */
record EpisodeTemplate(
        Tokenizer tokenizer,
        ChatPrompt chat,
        ReplyTemplate replies,
        Set<Integer> markupIds,
        boolean parsesSpecialTokens) {
    /**
     * @param model the conventions of a run's starting files, or of the model that a command uses
     * @param ofRun the template that the run's rows describe, or empty for the model's own
     */
    static EpisodeTemplate of(ModelConventions model, Tokenizer tokenizer, Optional<EpisodeRow.Template> ofRun)
            throws IOException {
        ChatPrompt chat = ChatPrompt.forTraining(
                tokenizer,
                ofRun.isEmpty() ? model.promptTemplate(tokenizer) : Optional.of(derive(model, tokenizer, ofRun.get())));
        return new EpisodeTemplate(
                tokenizer,
                chat,
                new ReplyTemplate(chat, tokenizer),
                chat.specialTokensIn(chat.markup()),
                ofRun.filter(EpisodeRow.Template::parsesSpecialTokens).isPresent());
    }

    /** Starting files that were converted for the run already have its template. Others have the model's. */
    private static ChatTemplateText derive(ModelConventions model, Tokenizer tokenizer, EpisodeRow.Template ofRun)
            throws IOException {
        Optional<ChatTemplateText> text = model.template().filter(ofRun::describes);
        if (text.isEmpty()) {
            text = TemplateRule.forTraining(
                    ofRun.name(),
                    ofRun.system(),
                    ofRun.name().equals(ExamplesSpec.PLAIN)
                            ? Optional.of(TemplateRule.plain(tokenizer))
                            : model.template());
            if (text.isPresent()) {
                text = Optional.of(ThinkingRule.apply(text.get(), ofRun.thinking(), "data.thinking"));
            }
        }
        return text.filter(ofRun::describes)
                .map(found -> new ChatTemplateText(found.where(), found.text(), ofRun.tokens()))
                .orElseThrow(
                        () -> new InvalidTokenizer(
                                "the chat template of " + tokenizer
                                        + " is not the one that the run's rows were prepared with: restore the starting files, or start a new run"));
    }

    /** Encodes a rendered prompt, in which the environment's text is protected. */
    int[] promptIds(MarkedText rendered) {
        return tokenizer.encodeChat(
                LiteralText.restore(parsesSpecialTokens ? MarkedText.of(rendered.toString()) : rendered),
                chat.renderer().tokens());
    }

    /**
     * Decodes a turn as the model server does.
     *
     * @param context the IDs before the turn, or at least its generation prompt
     */
    String text(int[] context, Answer turn) {
        Detokenizer detokenizer = Detokenizer.forChatAnswer(tokenizer, context);
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < turn.ids().length - (turn.hasStopToken() ? 1 : 0); i++) {
            int id = turn.ids()[i];
            text.append(
                    markupIds.contains(id)
                            ? detokenizer.flush() + new String(tokenizer.bytes(id), StandardCharsets.UTF_8)
                            : detokenizer.add(id));
        }
        return text.append(detokenizer.flush()).toString();
    }

    /** Whether a generation prompt ends inside a reasoning block. */
    static boolean opensReasoning(MarkedText rendered) {
        return Reasoning.endsWithOpenTag(rendered.toString().substring(rendered.endOfMessages()));
    }
}
