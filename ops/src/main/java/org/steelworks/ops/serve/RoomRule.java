package org.steelworks.ops.serve;

import java.util.OptionalLong;

/** Checks that a prompt and its completion fit in the model's context. */
final class RoomRule {
    private RoomRule() {}

    /**
     * Returns the maximum number of tokens to generate.
     *
     * @param longest the model's context length
     * @param wanted the requested limit, or empty to use the remaining context
     * @param param the request field that holds the prompt
     * @throws ApiError if the prompt is empty, or prompt and completion exceed the context
     */
    static int of(int prompt, int longest, OptionalLong wanted, String param) {
        if (prompt == 0) {
            throw ApiError.invalid(param, param + " is empty: give a text to continue");
        }
        // The last generated token is not fed back, so it needs no position.
        int room = longest - prompt + 1;
        if (prompt > longest || wanted.orElse(1) > room) {
            throw ApiError.tooLong(
                    param,
                    "This model's maximum context length is " + longest + " tokens. The request has " + prompt
                            + " tokens in " + param
                            + (wanted.isPresent() ? " and asks for " + wanted.getAsLong() + " more" : "")
                            + ": shorten " + param
                            + (prompt > longest || wanted.isEmpty() ? "" : ", or ask for at most " + room));
        }
        return (int) wanted.orElse(room);
    }
}
