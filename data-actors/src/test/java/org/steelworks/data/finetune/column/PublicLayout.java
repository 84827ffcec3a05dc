package org.steelworks.data.finetune.column;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/**
 * The columns of a public data set and the task it is commonly used for. Nested fields are named with dots.
 *
 * @param name the public name of the data set
 * @param task the intended task, in words
 * @param kind QUESTIONS, CONVERSATIONS, PAIRS or DOCUMENTS
 * @param prompt the columns that must be in the prompt, or the text column of documents
 * @param optional the only other columns that may be in the prompt
 * @param answers each acceptable answer column
 * @param classLabels the columns declared as {@code ClassLabel}, whose cells hold the class names
 * @param columns the generator of each column, in order
 */
record PublicLayout(
        String name,
        String task,
        String kind,
        List<String> prompt,
        List<String> optional,
        List<String> answers,
        List<String> classLabels,
        ObjectNode columns) {
    private static final String RESOURCE = "/tables/public-layouts.yaml";

    PublicLayout {
        prompt = Objects.requireNonNullElse(prompt, List.of());
        optional = Objects.requireNonNullElse(optional, List.of());
        answers = Objects.requireNonNullElse(answers, List.of());
        classLabels = Objects.requireNonNullElse(classLabels, List.of());
    }

    static List<PublicLayout> all() {
        try (InputStream in = PublicLayout.class.getResourceAsStream(RESOURCE)) {
            Object entries = new Yaml().load(Objects.requireNonNull(in, RESOURCE));
            return List.of(new ObjectMapper().convertValue(entries, PublicLayout[].class));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Invents rows; the same seed gives the same rows. */
    List<ObjectNode> rows(int count, long seed) {
        InventedCells cells = new InventedCells(columns, seed);
        return Stream.generate(cells::nextRow).limit(count).toList();
    }

    @Override
    public String toString() {
        return name;
    }
}
