package org.steelworks.data.clean;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;

/** Loads JSON test cases and creates operators for the data-cleaning tests. */
final class Cases {
    private static final ObjectMapper JSON = new ObjectMapper();

    private Cases() {}

    static List<JsonNode> readJsonlResource(String name) {
        try (InputStream in = Cases.class.getResourceAsStream(name)) {
            return parseJsonl(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(name, e);
        }
    }

    static List<JsonNode> readJsonlFile(Path path) {
        try {
            return parseJsonl(Files.readString(path));
        } catch (IOException e) {
            throw new UncheckedIOException(path.toString(), e);
        }
    }

    static JsonNode readJson(Path path) {
        try {
            return JSON.readTree(Files.readString(path));
        } catch (IOException e) {
            throw new UncheckedIOException(path.toString(), e);
        }
    }

    private static List<JsonNode> parseJsonl(String text) throws IOException {
        List<JsonNode> nodes = new ArrayList<>();
        for (String line : text.split("\n")) {
            nodes.add(JSON.readTree(line));
        }
        return nodes;
    }

    /** Creates an operator from its name and YAML parameters. */
    static Operator operator(String name, String parameters) {
        String yaml = "process:\n  - " + name + ": " + parameters;
        return new OperatorRecipeReader(OperatorRegistry.standard())
                .read("case.yaml", yaml)
                .recipe()
                .operators()
                .get(0);
    }
}
