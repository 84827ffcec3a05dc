package org.steelworks.eval.inference;

import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.tokens.Tokenizer;

/** Limits the reasoning and the answer of one output separately, so that reasoning does not use up the answer's tokens. */
public final class AnswerBudget implements Generator.TokenListener {
    /** Greedy reasoning can repeat itself until the context is full, so scoring stops it here. */
    public static final int MAX_REASONING_TOKENS = 8192;

    private final StringBuilder text = new StringBuilder();
    private final TextStream stream;
    private final ReasoningTags modelTags;
    private final int maxReasoningTokens;
    private final int maxAnswerTokens;
    private final boolean startsInReasoning;
    private boolean reasoningStarted;
    private boolean reasoningEnded;
    private int usedTokens;

    /** @param startsInReasoning whether the prompt has opened the reasoning block */
    public AnswerBudget(Tokenizer tokenizer, boolean startsInReasoning, int maxReasoningTokens, int maxAnswerTokens) {
        this.stream = new TextStream(tokenizer, text::append);
        this.modelTags = tokenizer.reasoningTags();
        this.startsInReasoning = startsInReasoning;
        this.reasoningStarted = startsInReasoning;
        this.maxReasoningTokens = maxReasoningTokens;
        this.maxAnswerTokens = maxAnswerTokens;
    }

    @Override
    public boolean onToken(Completion.Token token) {
        int oldLength = text.length();
        stream.onToken(token);
        ReasoningTags tags = modelTags.in(text.toString(), startsInReasoning);
        int searchStart = oldLength - tags.close().length();
        usedTokens++;
        reasoningStarted = reasoningStarted || tags.areAtStartOf(text.toString());
        if (reasoningStarted && !reasoningEnded && text.indexOf(tags.close(), searchStart) >= 0) {
            reasoningEnded = true;
            usedTokens = 0;
        }
        return usedTokens < (reasoningStarted && !reasoningEnded ? maxReasoningTokens : maxAnswerTokens);
    }

    /** The maximum number of output tokens. */
    public int maxTotalTokens() {
        return maxReasoningTokens + maxAnswerTokens;
    }

    /** Whether the output so far has a reasoning block. */
    public boolean hasReasoning() {
        return reasoningStarted;
    }
}
