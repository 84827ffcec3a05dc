package org.steelworks.text.grammar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ArgumentGrammarTest {
    private static Automaton compile(String schema, ArgumentGrammar syntax) throws IOException {
        return new Automaton(
                new SchemaCompiler().compileArguments(new ObjectMapper().readTree(schema.replace('\'', '"')), syntax),
                TokenTrie.NONE);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "XML | {'type': 'string'} | `é \"a\"\\ </p>\n` | a</parameter>b",
                "XML | {'type': 'string'} | `a\n<p <parameter=b>` | `a\n\n<parameter=b>`",
                "XML | {'enum': ['low', 3]} | low | \"low\"",
                "XML | {'enum': ['low', 3]} | 3 | 4",
                "XML | {'type': 'string', 'pattern': '^[0-9]{2}$'} | 42 | 421",
                "XML | {'type': 'string', 'maxLength': 2} | \"\" | abc",
                "XML | {'type': 'boolean'} | True | None",
                "XML | {'type': 'array', 'items': {'$ref': '#'}} | [{\"a\": []}] | [{}]",
                "PYTHON | {'type': 'string'} | 'it\\'s \"so\"' | 'a'b'",
                "PYTHON | {'enum': ['low', null]} | \"low\" | 'high'",
                "PYTHON | {'enum': ['low', null]} | None | low",
                "PYTHON | {'type': 'integer', 'minimum': 5} | 5 | 4"
            })
    void shouldApplyTheSchemaInTheSpellingOfTheSyntax(
            ArgumentGrammar syntax, String schema, String valid, String invalid) throws IOException {
        Automaton arguments = compile("{'properties': {'a': " + schema + ", 'b': {}}, 'required': ['a']}", syntax);
        String call = syntax == ArgumentGrammar.XML ? ">\n<parameter=a>\n@\n</parameter>\n</function>" : "(a=@)";

        assertThat(arguments.matches(call.replace("@", valid))).isTrue();
        assertThat(arguments.matches(call.replace("@", invalid))).isFalse();
        assertThat(arguments.matches(call.replace("@", valid).replaceFirst("a(?=>|=)", "b")))
                .isFalse();
        assertThat(compile("{'type': 'object'}", syntax).matches(call.replace("@", valid)))
                .isTrue();
    }

    /** In the cases, ~ stands for the quote token. */
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "{'type': 'string'}; `~é \"a\"\\ <|\n}~`; \"a\"",
                "{'type': 'string'}; ~<|\"|~; ~a~b~",
                "{'type': 'string', 'maxLength': 2}; ~<|~; ~<|\"~",
                "{'type': 'string', 'minLength': 2}; ~ab~; ~a~",
                "{'type': 'string', 'pattern': '^[0-9]{2}$'}; ~42~; ~421~",
                "{'enum': ['low', null]}; ~low~; low",
                "{'enum': ['low', null]}; null; ~null~",
                "{'type': 'integer', 'minimum': 5}; 5; 4",
                "{'type': 'array', 'items': {'$ref': '#'}}; [{a:[]},{a:[],B:1}]; [{B:1,a:[]}]",
                "{'type': 'object'}; {x:1,y z:[~~]}; {\"x\":1}"
            })
    void shouldApplyTheSchemaInGemmasSpelling(String schema, String valid, String invalid) throws IOException {
        Automaton arguments = compileGemma("{'properties': {'B': {}, 'a': " + schema + "}, 'required': ['a']}");
        String call = ("{a:" + valid + "}").replace("~", "<|\"|>");

        assertThat(arguments.matches(call)).isTrue();
        assertThat(arguments.matches(("{a:" + invalid + "}").replace("~", "<|\"|>")))
                .isFalse();
        assertThat(arguments.matches(call.replaceFirst("a:", "B:"))).isFalse();
        assertThat(new Automaton(GemmaGrammar.ANY, TokenTrie.NONE).matches(call))
                .isTrue();
    }

    @Test
    void shouldRefuseAKeyThatGemmaCannotSpell() {
        assertThatThrownBy(() -> compileGemma("{'properties': {'a': {'properties': {'b:c': {}}}}}"))
                .isInstanceOf(RefusedSchema.class)
                .hasMessageContaining("cannot spell");
    }

    private static Automaton compileGemma(String schema) throws IOException {
        return new Automaton(
                new SchemaCompiler().compileGemmaArguments(new ObjectMapper().readTree(schema.replace('\'', '"'))),
                TokenTrie.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'anyOf': [{}]}", "{'properties': {'a b': {}}}"})
    void shouldRefuseArgumentsThatTheSyntaxCannotConstrain(String schema) {
        assertThatThrownBy(() -> compile(schema, ArgumentGrammar.PYTHON))
                .isInstanceOf(RefusedSchema.class)
                .hasMessageContaining("not supported");
    }
}
