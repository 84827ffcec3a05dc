package org.steelworks.text.grammar;

import static org.steelworks.text.grammar.Grammar.EMPTY;
import static org.steelworks.text.grammar.Grammar.UNBOUNDED;
import static org.steelworks.text.grammar.Grammar.choice;
import static org.steelworks.text.grammar.Grammar.literal;
import static org.steelworks.text.grammar.Grammar.optional;
import static org.steelworks.text.grammar.Grammar.range;
import static org.steelworks.text.grammar.Grammar.repeat;
import static org.steelworks.text.grammar.Grammar.sequence;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.grammar.JsonGrammar.Member;
import org.steelworks.text.grammar.RespelledValue.Spelling;

/** Grammars for the arguments of tool calls that are not one JSON object. */
public enum ArgumentGrammar {
    /** {@code (city='Oslo', days=2)}. Lists and objects are JSON. */
    PYTHON("(", ", ", ")", "", "=", "", "[^\\s=,()'\"]+"),
    /** All that follows {@code <function=name}. Strings have no quotes, and lists and objects are JSON. */
    XML(">\n", "", "</function>", "<parameter=", ">\n", "\n" + RespelledValue.XML_END + "\n", "[^<>\\n]+");

    private static final int MAX_NAME_LENGTH = 64;

    private final String open;
    private final String separator;
    private final String close;
    private final String beforeName;
    private final String beforeValue;
    private final String afterValue;
    private final String namePattern;

    ArgumentGrammar(
            String open,
            String separator,
            String close,
            String beforeName,
            String beforeValue,
            String afterValue,
            String namePattern) {
        this.open = open;
        this.separator = separator;
        this.close = close;
        this.beforeName = beforeName;
        this.beforeValue = beforeValue;
        this.afterValue = afterValue;
        this.namePattern = namePattern;
    }

    /** Matches any arguments. */
    public Grammar any() {
        Grammar letter =
                choice(range('a', 'z'), range('A', 'Z'), range('0', '9'), range(0x80, 0xFF), Grammar.oneOf("_-."));
        Grammar argument = argument(repeat(letter, 1, MAX_NAME_LENGTH), JsonGrammar.VALUE);
        return sequence(
                literal(open),
                optional(sequence(argument, repeat(sequence(literal(separator), argument), 0, UNBOUNDED))),
                literal(close));
    }

    /** Matches these arguments in this order, and no others. */
    Grammar of(List<Member> members) {
        for (Member member : members) {
            if (!member.name().matches(namePattern)) {
                throw unspellableName("#");
            }
        }
        Grammar arguments = members.isEmpty()
                ? EMPTY
                : JsonGrammar.inOrder(
                        members, member -> argument(literal(member.name()), member.value()), literal(separator));
        return sequence(
                literal(open),
                members.stream().anyMatch(Member::required) ? arguments : optional(arguments),
                literal(close));
    }

    static RefusedSchema unspellableName(String path) {
        return RefusedSchema.unsupported(
                path, "properties", " with a name that this model's calls cannot spell: use letters, digits and _");
    }

    private Grammar argument(Grammar name, Grammar values) {
        List<Grammar> spellings = new ArrayList<>();
        if (this == XML) {
            RespelledValue.strings(values, Spelling.RAW_STRING).ifPresent(spellings::add);
            RespelledValue.others(values).ifPresent(spellings::add);
        } else {
            spellings.add(values);
            RespelledValue.strings(values, Spelling.SINGLE_QUOTED)
                    .ifPresent(text -> spellings.add(sequence(literal("'"), text, literal("'"))));
        }
        // Templates of both syntaxes print these values as Python does.
        Automaton json = new Automaton(values, TokenTrie.NONE);
        for (List<String> word : List.of(List.of("true", "True"), List.of("false", "False"), List.of("null", "None"))) {
            if (json.matches(word.get(0))) {
                spellings.add(literal(word.get(1)));
            }
        }
        return sequence(literal(beforeName), name, literal(beforeValue), choice(spellings), literal(afterValue));
    }
}
