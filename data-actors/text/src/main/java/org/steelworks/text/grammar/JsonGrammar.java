package org.steelworks.text.grammar;

import static org.steelworks.text.grammar.Grammar.EMPTY;
import static org.steelworks.text.grammar.Grammar.UNBOUNDED;
import static org.steelworks.text.grammar.Grammar.choice;
import static org.steelworks.text.grammar.Grammar.literal;
import static org.steelworks.text.grammar.Grammar.oneOf;
import static org.steelworks.text.grammar.Grammar.optional;
import static org.steelworks.text.grammar.Grammar.range;
import static org.steelworks.text.grammar.Grammar.repeat;
import static org.steelworks.text.grammar.Grammar.sequence;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Grammars for JSON syntax. Whitespace and numbers have bounded length, because a small model could otherwise extend
 * them forever.
 */
public final class JsonGrammar {
    /** The maximum nesting depth of a value that no schema describes. */
    private static final int MAX_DEPTH = 32;

    private static final int MAX_INDENT = 20;
    private static final Grammar SPACE = optional(literal(" "));
    private static final Grammar WHITESPACE =
            choice(SPACE, sequence(literal("\n"), repeat(oneOf(" \t"), 0, MAX_INDENT)));
    static final Grammar COMMA = sequence(literal(","), WHITESPACE);
    static final Grammar COLON = sequence(literal(":"), SPACE);
    private static final Grammar QUOTE = literal("\"");
    private static final Grammar DIGIT = range('0', '9');
    private static final Grammar HEX = choice(DIGIT, range('a', 'f'), range('A', 'F'));
    private static final Grammar CHARACTER = character();
    private static final Grammar STRING = string(0, UNBOUNDED);

    static final Grammar BOOLEAN = choice(literal("true"), literal("false"));
    static final Grammar NULL = literal("null");
    static final Grammar INTEGER = sequence(
            optional(literal("-")),
            choice(literal("0"), sequence(range('1', '9'), repeat(DIGIT, 0, NumberRange.MAX_DIGITS - 1))));
    static final Grammar NUMBER = sequence(
            INTEGER,
            optional(sequence(literal("."), repeat(DIGIT, 1, NumberRange.MAX_DECIMALS))),
            optional(sequence(oneOf("eE"), optional(oneOf("+-")), repeat(DIGIT, 1, 2))));
    static final Grammar VALUE = value();

    /** Any object. */
    public static final Grammar OBJECT = map(VALUE);

    /** A member of an object. */
    record Member(String name, Grammar key, Grammar value, boolean required) {}

    private JsonGrammar() {}

    /** One code point: well-formed UTF-8, or an escape that is not a surrogate. */
    private static Grammar character() {
        Grammar continuationByte = range(0x80, 0xBF);
        Grammar firstHalf =
                choice(sequence(choice(DIGIT, oneOf("abcefABCEF")), HEX), sequence(oneOf("dD"), range('0', '7')));
        return choice(
                range(' ', '"' - 1),
                range('"' + 1, '\\' - 1),
                range('\\' + 1, 0x7F),
                sequence(literal("\\"), choice(oneOf("\"\\/bfnrt"), sequence(literal("u"), firstHalf, HEX, HEX))),
                sequence(range(0xC2, 0xDF), continuationByte),
                sequence(range(0xE0, 0xE0), range(0xA0, 0xBF), continuationByte),
                sequence(choice(range(0xE1, 0xEC), range(0xEE, 0xEF)), continuationByte, continuationByte),
                sequence(range(0xED, 0xED), range(0x80, 0x9F), continuationByte),
                sequence(range(0xF0, 0xF0), range(0x90, 0xBF), continuationByte, continuationByte),
                sequence(range(0xF1, 0xF3), continuationByte, continuationByte, continuationByte),
                sequence(range(0xF4, 0xF4), range(0x80, 0x8F), continuationByte, continuationByte));
    }

    private static Grammar value() {
        Grammar scalar = choice(STRING, NUMBER, BOOLEAN, NULL);
        Grammar value = scalar;
        for (int depth = 0; depth < MAX_DEPTH; depth++) {
            value = choice(scalar, map(value), array(List.of(), value, 0, UNBOUNDED));
        }
        return value;
    }

    static Grammar quoted(Grammar content) {
        return sequence(QUOTE, content, QUOTE);
    }

    /** A string of {@code min} to {@code max} code points. */
    static Grammar string(int min, int max) {
        return quoted(repeat(CHARACTER, min, max));
    }

    /**
     * An array of {@code min} to {@code max} items.
     *
     * @param prefixItems the grammars of the leading items, at most {@code max} of them
     * @param additionalItem the grammar of each later item
     */
    static Grammar array(List<Grammar> prefixItems, Grammar additionalItem, int min, int max) {
        if (max == 0) {
            return literal("[]");
        }
        List<Grammar> head = prefixItems.isEmpty() ? List.of(additionalItem) : prefixItems;
        Grammar rest = repeat(
                sequence(COMMA, additionalItem),
                Math.max(0, min - head.size()),
                max == UNBOUNDED ? max : max - head.size());
        for (int i = head.size() - 1; i > 0; i--) {
            rest = sequence(COMMA, head.get(i), rest);
            rest = i < min ? rest : optional(rest);
        }
        return enclosed("[", sequence(head.get(0), rest), min == 0, "]");
    }

    /** An object with any keys. */
    static Grammar map(Grammar value) {
        Grammar member = sequence(STRING, COLON, value);
        return enclosed("{", sequence(member, repeat(sequence(COMMA, member), 0, UNBOUNDED)), true, "}");
    }

    /** An object with these members in this order, and no others. */
    static Grammar object(List<Member> members) {
        if (members.isEmpty()) {
            return literal("{}");
        }
        Grammar content = inOrder(members, member -> sequence(member.key, COLON, member.value), COMMA);
        return enclosed("{", content, members.stream().noneMatch(Member::required), "}");
    }

    /** At least one of the members, and all required ones, in this order. */
    static Grammar inOrder(List<Member> members, Function<Member, Grammar> spelling, Grammar separator) {
        List<Grammar> starts = new ArrayList<>();
        Grammar rest = EMPTY;
        for (int i = members.size() - 1; i >= 0; i--) {
            Member member = members.get(i);
            Grammar pair = spelling.apply(member);
            if (member.required) {
                starts.clear();
            }
            starts.add(sequence(pair, rest));
            Grammar later = sequence(separator, pair);
            rest = sequence(member.required ? later : optional(later), rest);
        }
        return choice(starts);
    }

    static Grammar enclosed(String open, Grammar content, boolean canBeEmpty, String close) {
        Grammar nonEmptyBody = sequence(WHITESPACE, content, WHITESPACE);
        return sequence(literal(open), canBeEmpty ? optional(nonEmptyBody) : nonEmptyBody, literal(close));
    }
}
