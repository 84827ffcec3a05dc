package org.steelworks.ops.serve;

import java.util.OptionalLong;

/** Checks that a prompt and its completion fit in the model's context. */
final class MaxTokensRule {
    /** Ordinary text has about four characters per token, and the longest tokens have about this many. */
    private static final long MAX_CHARS_PER_TOKEN = 128;

    private MaxTokensRule() {}

    /** Refuses more messages or tools than the context has tokens, before they are read. */
    static void requireFewParts(long count, int contextLength, String param) {
        if (count > contextLength) {
            throw farTooLong(count + " entries", contextLength, param);
        }
    }

    /** Refuses a text that cannot fit, before it is rendered and tokenized. */
    static void requireShortText(long chars, int contextLength, String param) {
        if (chars > MAX_CHARS_PER_TOKEN * contextLength) {
            throw farTooLong(chars + " characters", contextLength, param);
        }
    }

    private static ApiError farTooLong(String size, int contextLength, String param) {
        return ApiError.tooLong(
                param,
                "This model's maximum context length is " + contextLength + " tokens. The request has " + size + " in "
                        + param + ": shorten " + param);
    }

    /**
     * Returns the maximum number of tokens to generate.
     *
     * @param contextLength the model's context length
     * @param requested the requested limit, or empty to use the remaining context
     * @param param the request field that holds the prompt
     * @throws ApiError if the prompt is empty, or prompt and completion exceed the context
     */
    static int of(int promptTokens, int contextLength, OptionalLong requested, String param) {
        if (promptTokens == 0) {
            throw ApiError.invalid(param, param + " is empty: give a text to continue");
        }
        // The last generated token is not fed back, so it needs no position.
        int available = contextLength - promptTokens + 1;
        if (promptTokens > contextLength || requested.orElse(1) > available) {
            throw ApiError.tooLong(
                    param,
                    "This model's maximum context length is " + contextLength + " tokens. The request has "
                            + promptTokens
                            + " tokens in " + param
                            + (requested.isPresent() ? " and asks for " + requested.getAsLong() + " more" : "")
                            + ": shorten " + param
                            + (promptTokens > contextLength || requested.isEmpty()
                                    ? ""
                                    : ", or ask for at most " + available));
        }
        return (int) requested.orElse(available);
    }
}
