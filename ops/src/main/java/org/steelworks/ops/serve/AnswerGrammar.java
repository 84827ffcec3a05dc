package org.steelworks.ops.serve;

import static org.steelworks.text.grammar.Grammar.UNBOUNDED;
import static org.steelworks.text.grammar.Grammar.choice;
import static org.steelworks.text.grammar.Grammar.literal;
import static org.steelworks.text.grammar.Grammar.optional;
import static org.steelworks.text.grammar.Grammar.range;
import static org.steelworks.text.grammar.Grammar.repeat;
import static org.steelworks.text.grammar.Grammar.sequence;

import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Optional;
import java.util.function.Supplier;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.grammar.Grammar;
import org.steelworks.text.grammar.JsonGrammar;
import org.steelworks.text.grammar.RefusedSchema;
import org.steelworks.text.grammar.SchemaCompiler;

/** Builds the grammar that {@code response_format}, {@code tool_choice} and strict tools impose on an answer. */
final class AnswerGrammar {
    private static final String FORMAT = "response_format";

    /** SentencePiece models start an answer with a space, which decoding removes. */
    private final Grammar lead;

    private final SchemaCompiler compiler = new SchemaCompiler();
    private final ToolOptions tools;

    private AnswerGrammar(ToolOptions tools, boolean dropsLeadingSpace) {
        this.tools = tools;
        this.lead = dropsLeadingSpace ? optional(literal(" ")) : Grammar.EMPTY;
    }

    /** Empty if the answer is free. */
    static Optional<Grammar> of(Fields fields, ToolOptions tools, ServedModel model) {
        AnswerGrammar builder = new AnswerGrammar(tools, model.dropsLeadingSpace());
        Optional<Grammar> content = builder.content(fields);
        boolean strict = tools.callable().values().stream().anyMatch(function -> function.flag("strict"));
        if (tools.callable().isEmpty() || !(tools.required() || strict || content.isPresent())) {
            return content.map(json -> sequence(builder.lead, json));
        }
        CallFormat format = model.callFormat()
                .orElseThrow(() -> ApiError.unsupported(
                        "tool_choice",
                        "tool_choice, strict tools and tools with response_format are not supported for this model:"
                                + " its chat template does not write a call as a JSON object; omit them"));
        return Optional.of(builder.withCalls(format, content));
    }

    private Optional<Grammar> content(Fields fields) {
        if (fields.node(FORMAT).isEmpty()) {
            return Optional.empty();
        }
        Fields format = fields.object(FORMAT);
        Optional<Grammar> grammar =
                switch (format.text("type").orElse("")) {
                    case "text" -> Optional.empty();
                    // llama.cpp's clients put a schema here
                    case "json_object" -> Optional.of(schema(format));
                    case "json_schema" -> {
                        Fields described = format.object("json_schema").ignore("name", "description", "strict");
                        Grammar json = schema(described);
                        described.refuseOthers();
                        yield Optional.of(json);
                    }
                    default ->
                        throw ApiError.unsupported(
                                format.at("type"), format.at("type") + " must be text, json_object or json_schema");
                };
        format.ignore("strict").refuseOthers();
        return grammar;
    }

    private Grammar schema(Fields owner) {
        return owner.node("schema")
                .map(schema -> compiled(owner.at("schema"), () -> compiler.compile(schema)))
                .orElse(JsonGrammar.OBJECT);
    }

    private static Grammar compiled(String place, Supplier<Grammar> compile) {
        try {
            return compile.get();
        } catch (RefusedSchema e) {
            String message = place + ": " + e.getMessage();
            throw e.reason() == RefusedSchema.Reason.UNSUPPORTED
                    ? ApiError.unsupported(place, message)
                    : ApiError.invalid(place, message);
        }
    }

    private Grammar withCalls(CallFormat format, Optional<Grammar> content) {
        String opening = format.opening();
        Grammar afterOpening = sequence(
                literal(format.beforeName().substring(opening.length())),
                choice(tools.callable().values().stream()
                        .map(function -> sequence(
                                literal(TextNode.valueOf(function.name()) + format.beforeArguments()),
                                arguments(function)))
                        .toList()),
                literal(format.afterArguments()));
        Grammar rest = tools.parallel() && !opening.isEmpty()
                ? sequence(afterOpening, repeat(sequence(literal("\n" + opening), afterOpening), 0, UNBOUNDED))
                : afterOpening;
        Grammar calls = sequence(lead, literal(opening), rest);
        if (tools.required()) {
            return calls;
        }
        if (content.isPresent()) {
            return choice(calls, sequence(lead, content.get()));
        }
        if (!opening.isEmpty()) {
            return Grammar.textUntil(opening, rest);
        }
        // without a tag, an answer that starts with a brace is a call
        Grammar text =
                sequence(lead, choice(range('!', '{' - 1), range('{' + 1, 0xFF)), repeat(range(0, 0xFF), 0, UNBOUNDED));
        return choice(calls, optional(text));
    }

    private Grammar arguments(Fields function) {
        if (!tools.required() && !function.flag("strict")) {
            return JsonGrammar.OBJECT;
        }
        return function.node("parameters")
                .filter(schema -> !schema.isEmpty())
                .map(schema -> compiled(function.at("parameters"), () -> compiler.compileObject(schema)))
                .orElse(literal("{}"));
    }
}
