package org.steelworks.gpu.objective;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.example.MarkedToken;

/**
 * One SFT example, whose last answer the student may replace. Pure.
 *
 * @param tokens {@link MarkedToken}s without padding
 */
public record MarkedExample(int[] tokens) {
    /** Returns the examples of one row, packed or not. */
    public static List<MarkedExample> ofRow(int[] row) {
        List<MarkedExample> examples = new ArrayList<>();
        int start = 0;
        for (int i = 1; start < row.length && !MarkedToken.isPadding(row[start]); i++) {
            if (i == row.length || MarkedToken.isPadding(row[i]) || MarkedToken.isExampleStart(row[i])) {
                examples.add(new MarkedExample(Arrays.copyOfRange(row, start, i)));
                start = i;
            }
        }
        return examples;
    }

    /** Puts each example into its own row, and pads the rows to one width. */
    public static int[] rows(List<MarkedExample> examples) {
        int width = examples.stream().mapToInt(MarkedExample::length).max().orElseThrow();
        int[] rows = new int[examples.size() * width];
        Arrays.fill(rows, MarkedToken.padding(0));
        for (int i = 0; i < examples.size(); i++) {
            System.arraycopy(
                    examples.get(i).tokens, 0, rows, i * width, examples.get(i).length());
        }
        return rows;
    }

    /** Splits examples into consecutive groups of at most {@code maxTokens} tokens. A longer example is alone. */
    public static List<List<MarkedExample>> groups(List<MarkedExample> examples, long maxTokens) {
        List<List<MarkedExample>> groups = new ArrayList<>();
        long tokens = 0;
        for (MarkedExample example : examples) {
            if (groups.isEmpty() || tokens + example.length() > maxTokens) {
                groups.add(new ArrayList<>());
                tokens = 0;
            }
            groups.get(groups.size() - 1).add(example);
            tokens += example.length();
        }
        return groups;
    }

    public int length() {
        return tokens.length;
    }

    /** Whether any token is trained. An example without an answer is a bare prompt. */
    public boolean hasAnswer() {
        return Arrays.stream(tokens).anyMatch(MarkedToken::isTarget);
    }

    /** Returns the token ids before the last run of trained tokens. The first token always belongs to the prompt. */
    public int[] prompt() {
        int end = tokens.length;
        if (hasAnswer()) {
            while (!MarkedToken.isTarget(tokens[end - 1])) {
                end--;
            }
            while (end > 1 && MarkedToken.isTarget(tokens[end - 1])) {
                end--;
            }
        }
        return Arrays.stream(tokens, 0, end).map(MarkedToken::id).toArray();
    }

    /** Returns the prompt with another answer. Only that answer is trained. */
    public MarkedExample withAnswer(int[] answer) {
        return new MarkedExample(
                IntStream.concat(Arrays.stream(prompt()), Arrays.stream(answer).map(MarkedToken::target))
                        .toArray());
    }
}
