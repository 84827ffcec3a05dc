package org.steelworks.ops.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.text.grammar.Automaton;
import org.steelworks.text.grammar.RefusedSchema;
import org.steelworks.text.grammar.SchemaCompiler;
import org.steelworks.text.grammar.TokenTrie;

/**
 * Fuzzes the schema compiler. Each schema must be rejected or give a grammar in which unfinished output can always
 * continue.
 */
@ExtendWith(SeedExtension.class)
class WrongSchemaTest implements Fuzzed {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final TokenTrie BYTE_VOCABULARY = new TokenTrie(
            IntStream.range(0, 256).mapToObj(value -> new byte[] {(byte) value}).toList());
    private static final int MAX_OUTPUT_BYTES = 16;
    private static final long MAX_MEMORY = 1L << 30;

    @Test
    void shouldCompileOrRefuseAnySchema(Random random) throws Exception {
        for (MalformedInputs reader : readers(null)) {
            reader.run(200, random);
        }
    }

    @Override
    public List<MalformedInputs> readers(Path folder) {
        List<byte[]> schemas = SchemaGrammarTest.schemas()
                .map(schema -> schema.replace('\'', '"').getBytes(UTF_8))
                .toList();
        List<byte[]> patterns = Stream.of(
                        "^(s3|mailto):[^a-c\\s]+?$", "(?:\\d{2,4}\\.)*\\u00e9\\x41\\w?", "^(?<a>.{3})[\\]-]$")
                .map(pattern -> pattern.getBytes(UTF_8))
                .toList();
        return List.of(
                new MalformedInputs(schemas, RefusedSchema.class, MAX_MEMORY, WrongSchemaTest::read),
                new MalformedInputs(
                        patterns,
                        RefusedSchema.class,
                        MAX_MEMORY,
                        input -> compileAndGenerate(JSON.createObjectNode().put("pattern", new String(input, UTF_8)))));
    }

    private static void read(byte[] input) {
        JsonNode schema;
        try {
            schema = JSON.readTree(input);
        } catch (IOException notJson) {
            // The server refuses such a request before it looks for a schema.
            return;
        }
        compileAndGenerate(schema);
    }

    private static void compileAndGenerate(JsonNode schema) {
        Automaton automaton = new Automaton(new SchemaCompiler().compile(schema), BYTE_VOCABULARY);
        Automaton.State state = automaton.start();
        Random random = new Random(1);
        for (int i = 0; i < MAX_OUTPUT_BYTES && !state.canEnd(); i++) {
            int[] allowed = automaton.tokenMask(state).stream().toArray();
            assertThat(allowed).isNotEmpty();
            state = automaton
                    .advance(state, new byte[] {(byte) allowed[random.nextInt(allowed.length)]})
                    .orElseThrow();
        }
    }
}
