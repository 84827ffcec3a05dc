package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.networknt.schema.JsonSchema;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.SchemaValidatorsConfig;
import com.networknt.schema.SpecVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.grammar.Automaton;
import org.steelworks.text.grammar.RefusedSchema;
import org.steelworks.text.grammar.SchemaCompiler;
import org.steelworks.text.grammar.TokenTrie;

/** Checks the grammars of schemas against an independent validator, which is a test dependency of this module. */
class SchemaGrammarTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<byte[]> TOKENS = Stream.concat(
                    IntStream.range(0, 256).mapToObj(value -> new byte[] {(byte) value}),
                    Stream.of("", "\"", "\",", "\"}", "\":", "\"]", "{\"", "},", "}]", "]}", "]", "}", "中", "00", "ab")
                            .map(text -> text.getBytes(StandardCharsets.UTF_8)))
            .toList();
    private static final TokenTrie TRIE = new TokenTrie(TOKENS);

    private static JsonNode read(String schema) throws IOException {
        return JSON.readTree(schema.replace('\'', '"'));
    }

    private static Automaton automaton(String schema) throws IOException {
        return new Automaton(new SchemaCompiler().compile(read(schema)), TRIE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'type':'object'}",
                "{'type':'string','minLength':2,'maxLength':4}",
                "{'type':'array','items':{'type':'number','exclusiveMinimum':-0.25,'maximum':12.5},'minItems':2,'maxItems':3}",
                "{'prefixItems':[{'format':'date-time'},{'format':'uuid'},{'format':'date'}],'items':false,'minItems':2}",
                "{'type':['integer','string'],'enum':[1,2.5,'é','long',null],'maxLength':2}",
                "{'additionalProperties':{'type':['boolean','null']}}",
                "{'$defs':{'P':{'properties':{'a':{'const':[1]},'b':false,'c':{'type':'integer'}},'required':['d']}},"
                        + "'properties':{'p':{'anyOf':[{'$ref':'#/$defs/P'},{'type':'null'}]}},'required':['p']}",
                "{'oneOf':[{'type':'object','properties':{'k':{'const':1}},'required':['k']},"
                        + "{'type':'object','properties':{'k':{'const':2}},'required':['k']}]}"
            })
    void shouldGenerateOnlyValidTexts(String schema) throws IOException {
        JsonSchema validator = JsonSchemaFactory.getInstance(SpecVersion.VersionFlag.V202012)
                .getSchema(
                        read(schema),
                        SchemaValidatorsConfig.builder()
                                .formatAssertionsEnabled(true)
                                .build());
        Automaton automaton = automaton(schema);
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            Automaton.State state = automaton.start();
            while (!state.mustEnd() && !(state.canEnd() && random.nextBoolean())) {
                int[] allowed = automaton.tokens(state).stream().toArray();
                byte[] token = TOKENS.get(allowed[random.nextInt(allowed.length)]);
                text.writeBytes(token);
                state = automaton.after(state, token).orElseThrow();
            }
            String answer = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(text.toByteArray()))
                    .toString();
            assertThat(validator.validate(JSON.readTree(answer))).as(answer).isEmpty();
        }
    }

    @Test
    void shouldMaskExactlyTheTokensThatDoNotFit() throws IOException {
        Automaton automaton = automaton("{'type':'object'}");
        Automaton.State state = automaton.start();
        for (byte next : "{\"中\\n\": [1.5e3, {\"a\":\"ab\"}]}".getBytes(StandardCharsets.UTF_8)) {
            for (int id = 0; id < TOKENS.size(); id++) {
                assertThat(automaton.tokens(state).get(id))
                        .isEqualTo(TOKENS.get(id).length > 0
                                && automaton.after(state, TOKENS.get(id)).isPresent());
            }
            state = automaton.after(state, new byte[] {next}).orElseThrow();
        }
        assertThat(state.mustEnd()).isTrue();
    }

    @Test
    void shouldAllowExactlyTheNumbersInARange() throws IOException {
        for (int[] range : new int[][] {{-120, 37}, {0, 0}, {7, 1003}, {-999, -100}, {19, 21}}) {
            Automaton integers = automaton(
                    "{'type':'integer','minimum':" + range[0] + ",'exclusiveMaximum':" + (range[1] + 1) + "}");
            Automaton numbers = automaton("{'minimum':" + range[0] / 100.0 + ",'maximum':" + range[1] / 100.0 + "}");
            for (int value = -1100; value <= 1100; value++) {
                boolean inside = value >= range[0] && value <= range[1];
                assertThat(integers.matches(Integer.toString(value))).isEqualTo(inside);
                assertThat(numbers.matches(Double.toString(value / 100.0))).isEqualTo(inside);
            }
        }
    }

    @Test
    void shouldCountCharactersBeyondTheSizeOfItsCache() throws IOException {
        Automaton automaton = automaton("{'maxLength':20000}");

        assertThat(automaton.matches("\"" + "é".repeat(20_000) + "\"")).isTrue();
        assertThat(automaton.matches("\"" + "é".repeat(20_001) + "\"")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'properties':{'a':{'pattern':'x'}}} | 'pattern' at #/properties/a",
                "{'format':'email'} | 'format'",
                "{'properties':{'next':{'$ref':'#'}}} | recursive",
                "{'$ref':'#/$defs/A','$defs':{'A':{'$ref':'#/$defs/A'}}} | recursive",
                "{'$ref':'other.json'} | outside this schema",
                "{'$ref':'#/$defs/A'} | must be a pointer",
                "{'oneOf':[{'type':'integer'},{'type':'number'}]} | 'oneOf'",
                "{'allOf':[{},{}]} | 'allOf'",
                "{'type':'text'} | #/type must be",
                "{'enum':[]} | unsatisfiable",
                "{'type':'integer','enum':['a']} | unsatisfiable",
                "{'type':'integer','minimum':1.2,'maximum':1.8} | unsatisfiable",
                "{'minLength':3,'maxLength':2} | unsatisfiable",
                "{'items':false,'minItems':1} | unsatisfiable",
                "{'required':['a'],'additionalProperties':false} | unsatisfiable",
                "{'minItems':1000000000000} | too large"
            })
    void shouldRefuseASchemaWithTheReason(String schema, String reason) {
        assertThatThrownBy(() -> automaton(schema))
                .isInstanceOf(RefusedSchema.class)
                .hasMessageContaining(reason);
    }

    @Test
    void shouldRefuseReferencesThatExpandExponentially() {
        String levels = IntStream.range(0, 40)
                .mapToObj(i -> "'d" + i + "':{'anyOf':[" + ("{'$ref':'#/$defs/d" + (i + 1) + "'},").repeat(2) + "{}]},")
                .collect(Collectors.joining());

        assertThatThrownBy(() -> automaton("{'$ref':'#/$defs/d0','$defs':{" + levels + "'d40':{}}}"))
                .hasMessageContaining("too large");
    }
}
