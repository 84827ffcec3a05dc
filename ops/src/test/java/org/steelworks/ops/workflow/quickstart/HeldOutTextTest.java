package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeldOutTextTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path dir;

    private record Split(List<String> training, List<String> heldOut) {}

    private Split split(List<String> documents) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String text : documents) {
            lines.add(JSON.writeValueAsString(Map.of("text", text)));
        }
        HeldOutText.split(List.of(Files.write(dir.resolve("all"), lines)), dir.resolve("a"), dir.resolve("b"));
        return new Split(texts(dir.resolve("a")), texts(dir.resolve("b")));
    }

    private static List<String> texts(Path file) throws IOException {
        List<String> texts = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            texts.add(JSON.readTree(line).path("text").asText());
        }
        return texts;
    }

    @Test
    void shouldHoldOutWholeShortDocumentsFromEveryPartOfTheText() throws IOException {
        List<String> documents = IntStream.range(1000, 2000)
                .mapToObj(i -> "Note " + i + " is short.")
                .toList();

        Split split = split(documents);

        assertThat(split.heldOut()).hasSizeBetween(49, 50).doesNotContainAnyElementsOf(split.training());
        assertThat(documents).containsAll(split.heldOut()).containsAll(split.training());
        assertThat(split.training()).hasSize(1000 - split.heldOut().size());
        assertThat(split.heldOut().get(0)).startsWith("Note 10");
        assertThat(split.heldOut().get(48)).startsWith("Note 19");
    }

    @Test
    void shouldHoldOutTheLastLinesOfASingleDocument() throws IOException {
        String novel =
                IntStream.range(1000, 2000).mapToObj(i -> "第" + i + "天，船回来了。\n").collect(Collectors.joining());

        Split split = split(List.of(novel));

        assertThat(split.training().get(0) + split.heldOut().get(0)).isEqualTo(novel);
        assertThat(split.heldOut().get(0)).startsWith("第1950天");
    }

    /** The end of a book is often a licence or an index, whose loss says nothing about the rest. */
    @Test
    void shouldHoldOutLinesFromEveryPartOfABook() throws IOException {
        List<String> lines = IntStream.range(10_000, 20_000)
                .mapToObj(i -> "Line " + i + " of the book.")
                .toList();

        Split split = split(List.of(String.join("\n", lines)));

        assertThat(split.training()).as("a gap is not the end of a document").hasSize(1);
        assertThat(split.heldOut()).hasSize(1);
        String heldOut = split.heldOut().get(0);
        // 5 %, rounded to a whole line
        assertThat(heldOut.lines()).hasSizeBetween(499, 501);
        IntStream.range(10, 20).forEach(tenth -> assertThat(heldOut).contains("Line " + tenth));
        assertThat((split.training().get(0) + heldOut).lines().sorted().toList())
                .isEqualTo(lines);
    }

    @Test
    void shouldNotSplitSurrogatePairs() throws IOException {
        String line = "𠀀".repeat(1010);

        assertThat(split(List.of(line)).heldOut()).containsExactly("𠀀".repeat(51));
    }

    @Test
    void shouldCapTheHeldOutSizeAndSkipTinyInputs() throws IOException {
        List<String> large =
                IntStream.range(0, 1000).mapToObj(i -> "A line.\n".repeat(500)).toList();

        assertThat(String.join("", split(large).heldOut()).length()).isBetween(40_000, 50_000);
        assertThat(split(List.of("A few words"))).isEqualTo(new Split(List.of("A few words"), List.of()));
    }
}
