package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.steelworks.text.chat.ReasoningScanner.Parts;

class ReasoningScannerTest {
    private static final List<String> WORDS = List.of("<think>", "</think>", "<", "</th", "<th", "\n", " ", "tide");

    private static String joined(List<Parts> parts, Function<Parts, String> field) {
        return parts.stream().map(field).collect(Collectors.joining());
    }

    @Test
    void shouldNotDependOnChunkBoundaries() {
        Random random = new Random(5);
        for (int i = 0; i < 5000; i++) {
            String text = random.ints(random.nextInt(9), 0, WORDS.size())
                    .mapToObj(WORDS::get)
                    .collect(Collectors.joining());
            boolean startsInside = random.nextBoolean();
            ReasoningScanner scanner = new ReasoningScanner(ReasoningTags.ANGLE, startsInside, CallOptions.NONE);
            List<Parts> parts = new ArrayList<>();
            int chunkSize = 1 + random.nextInt(12);
            for (int offset = 0; offset < text.length(); offset += chunkSize) {
                parts.add(scanner.accept(text.substring(offset, Math.min(text.length(), offset + chunkSize))));
            }
            parts.add(scanner.end(true));

            assertThat(joined(parts, part -> part.block() + part.gap() + part.answer()))
                    .isEqualTo(text);
            assertThat(new Reasoning(joined(parts, Parts::reasoning), joined(parts, Parts::answer)))
                    .as(text)
                    .isEqualTo(Reasoning.split(text, startsInside));
        }
    }
}
