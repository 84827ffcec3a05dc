package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Truncates the messages of a conversation until it fits, longest first. The chat template is applied afterwards, so
 * every turn keeps its markers. Tool calls and reasoning are never truncated, since that would make them malformed.
 *
 * @param maxTokens the token budget
 * @param tokenCounter counts the tokens of a conversation
 */
record ConversationTruncator(Tokenizer tokenizer, int maxTokens, ToIntFunction<List<ChatMessage>> tokenCounter) {
    /**
     * A user/assistant exchange after the first is dropped if its messages would be truncated below this length, since
     * such fragments are useless for training.
     */
    private static final int MIN_LATER_MESSAGE_TOKENS = 16;

    /**
     * A tokenized message.
     *
     * @param reasoningChars the length in characters of the reasoning prefix, which is never truncated
     * @param ids the tokens after that prefix
     */
    private record TokenizedMessage(ChatMessage message, int reasoningChars, int[] ids) {}

    /**
     * Truncates from the right, keeping the first user/assistant exchanges. Returns empty if even the first exchange
     * cannot fit.
     */
    Optional<List<ChatMessage>> truncateRight(List<ChatMessage> messages) {
        int[] exchangeEnds = IntStream.rangeClosed(firstQuestionIndex(messages) + 1, messages.size())
                .filter(end -> ExampleReader.isAnswer(messages.get(end - 1)))
                .toArray();
        int fittingExchanges = firstMatch(
                exchangeEnds.length - 1,
                i -> tokenCounter.applyAsInt(messages.subList(0, exchangeEnds[i])) > maxTokens);
        if (fittingExchanges == 0) {
            return truncateToFit(messages.subList(0, exchangeEnds[0]), 0, 1);
        }
        return truncateToFit(
                        messages.subList(0, exchangeEnds[fittingExchanges]),
                        exchangeEnds[fittingExchanges - 1],
                        MIN_LATER_MESSAGE_TOKENS)
                .or(() -> Optional.of(messages.subList(0, exchangeEnds[fittingExchanges - 1])));
    }

    /**
     * Truncates from the left, keeping the system messages and the last exchanges. Returns empty if even the last
     * exchange cannot fit.
     */
    Optional<List<ChatMessage>> truncateLeft(List<ChatMessage> messages) {
        int[] exchangeStarts = IntStream.concat(
                        IntStream.of(0),
                        IntStream.range(firstQuestionIndex(messages) + 1, messages.size())
                                .filter(i -> messages.get(i).role().equals("user")
                                        && ExampleReader.isAnswer(messages.get(i - 1))))
                .toArray();
        int first = firstMatch(
                exchangeStarts.length - 1,
                i -> tokenCounter.applyAsInt(tailWithSystemMessages(messages, exchangeStarts[i])) <= maxTokens);
        return truncateToFit(tailWithSystemMessages(messages, exchangeStarts[first]), 0, 1);
    }

    private static List<ChatMessage> tailWithSystemMessages(List<ChatMessage> messages, int startIndex) {
        return IntStream.range(0, messages.size())
                .filter(i -> i >= startIndex || messages.get(i).role().equals("system"))
                .mapToObj(messages::get)
                .toList();
    }

    private static int firstQuestionIndex(List<ChatMessage> messages) {
        return (int) messages.stream()
                .takeWhile(message -> !ExampleReader.isQuestion(message))
                .count();
    }

    /**
     * Binary search: returns the first index below {@code count} that satisfies a monotonic predicate, or {@code count}
     * if none does.
     */
    private static int firstMatch(int count, IntPredicate test) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (test.test(middle)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /**
     * Lowers a common token limit for the messages from {@code first} on, until the conversation fits.
     *
     * @param minLimit the lowest limit to try
     */
    private Optional<List<ChatMessage>> truncateToFit(List<ChatMessage> messages, int first, int minLimit) {
        List<TokenizedMessage> texts = messages.subList(first, messages.size()).stream()
                .map(this::text)
                .toList();
        for (int limit = maxTokens; limit >= minLimit; ) {
            List<ChatMessage> truncated = new ArrayList<>(messages.subList(0, first));
            for (TokenizedMessage text : texts) {
                ChatMessage truncatedMessage = truncateMessage(text, limit);
                if (truncatedMessage.text().isBlank() && !text.message().text().isBlank()) {
                    return Optional.empty();
                }
                truncated.add(truncatedMessage);
            }
            int excess = tokenCounter.applyAsInt(truncated) - maxTokens;
            if (excess <= 0) {
                return Optional.of(truncated);
            }
            long targetTokens = tokensWithLimit(texts, limit) - excess;
            limit = firstMatch(limit, lower -> tokensWithLimit(texts, lower) > targetTokens) - 1;
        }
        return Optional.empty();
    }

    private static long tokensWithLimit(List<TokenizedMessage> texts, int limit) {
        return texts.stream()
                .mapToLong(text -> Math.min(limit, text.ids().length))
                .sum();
    }

    private TokenizedMessage text(ChatMessage message) {
        String close = tokenizer.reasoningTags().in(message.content()).close();
        int reasoningEnd = ExampleReader.isAnswer(message) ? message.content().lastIndexOf(close) : -1;
        int reasoningChars = reasoningEnd < 0 ? 0 : reasoningEnd + close.length();
        return new TokenizedMessage(
                message, reasoningChars, tokenizer.encode(message.content().substring(reasoningChars)));
    }

    /**
     * Truncates a message to {@code limit} tokens, rounding down to a character boundary because a token may end inside
     * a character.
     */
    private ChatMessage truncateMessage(TokenizedMessage text, int limit) {
        ChatMessage message = text.message();
        if (text.ids().length <= limit) {
            return message;
        }
        String decoded = tokenizer.decode(Arrays.copyOf(text.ids(), limit), false);
        int end = decoded.length();
        while (end > 0 && decoded.charAt(end - 1) == '\uFFFD') {
            end--;
        }
        end = Math.min(text.reasoningChars() + end, message.content().length());
        end -= end > 0 && Character.isHighSurrogate(message.content().charAt(end - 1)) ? 1 : 0;
        return message.withContent(message.content().substring(0, end));
    }
}
