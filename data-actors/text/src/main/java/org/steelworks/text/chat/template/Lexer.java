package org.steelworks.text.chat.template;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.PythonText;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Tokenizes a Jinja template. As in transformers ({@code lstrip_blocks} and {@code trim_blocks}), the indentation
 * before a statement or comment and the line break after it are removed.
 */
final class Lexer {
    private static final Pattern WORD = Pattern.compile(
            "(?<decimal>\\d+(?:\\.\\d+)?[eE][-+]?\\d+|\\d+\\.\\d+)"
                    + "|(?<integer>\\d+)"
                    + "|(?<name>[\\p{IsAlphabetic}_][\\p{IsAlphabetic}\\p{IsDigit}_]*)"
                    + "|(?<string>'(?:[^'\\\\]|\\\\.)*+'|\"(?:[^\"\\\\]|\\\\.)*+\")"
                    + "|(?<sign>//|\\*\\*|==|!=|>=|<=|[-+/*%~\\[\\](){}<>=.:|,])",
            Pattern.DOTALL);
    private static final Pattern RAW = Pattern.compile("\\{%[-+]?\\s*raw\\s*(?:(-)%\\}|%\\})");
    private static final Pattern END_RAW = Pattern.compile("\\{%([-+]?)\\s*endraw\\s*([-+]?)%\\}");

    private final String all;
    private final List<Token> tokens = new ArrayList<>();
    private int at;
    private int line = 1;
    /** The offset up to which lines have been counted. */
    private int counted;

    private boolean beginsLine = true;

    private Lexer(String all) {
        this.all = all;
    }

    static List<Token> cut(String template) {
        String lines = template.replace("\r\n", "\n").replace('\r', '\n');
        // Like Jinja, drop a single trailing line break.
        Lexer lexer = new Lexer(lines.endsWith("\n") ? lines.substring(0, lines.length() - 1) : lines);
        lexer.run();
        return lexer.tokens;
    }

    private void run() {
        for (int open = opening(); open >= 0; open = opening()) {
            Matcher raw = RAW.matcher(all).region(open, all.length());
            boolean isRaw = raw.lookingAt();
            char sign = all.charAt(open + 1);
            char control = open + 2 < all.length() ? all.charAt(open + 2) : ' ';
            text(open, control, sign == '{');
            at = open + (control == '-' || control == '+' ? 3 : 2);
            if (isRaw) {
                at = raw.end();
                raw(raw.group(1) != null);
            } else if (sign == '#') {
                comment(open);
            } else {
                tag(sign == '{');
            }
        }
        add(Kind.TEXT, all.substring(at), at);
        add(Kind.END, "", all.length());
    }

    private int opening() {
        for (int open = all.indexOf('{', at); open >= 0; open = all.indexOf('{', open + 1)) {
            if (open + 1 < all.length() && "{%#".indexOf(all.charAt(open + 1)) >= 0) {
                return open;
            }
        }
        return -1;
    }

    /** Emits the text before a tag, after applying the tag's whitespace control. */
    private void text(int to, char control, boolean isOutput) {
        String text = all.substring(at, to);
        int begin = text.lastIndexOf('\n') + 1;
        if (control == '-') {
            text = PythonText.stripTrailing(text);
        } else if (control != '+'
                && !isOutput
                && (begin > 0 || beginsLine)
                && PythonText.skipSpace(text, begin) == text.length()) {
            text = text.substring(0, begin);
        }
        add(Kind.TEXT, text, at);
    }

    private void raw(boolean strips) {
        beginsLine = false;
        if (strips) {
            at = PythonText.skipSpace(all, at);
            beginsLine = all.charAt(at - 1) == '\n';
        }
        Matcher end = END_RAW.matcher(all);
        if (!end.find(at)) {
            throw new UnknownConstruct(lineOf(at), "a {% raw %} without end");
        }
        text(end.start(), end.group(1).isEmpty() ? ' ' : end.group(1).charAt(0), false);
        at = end.end();
        behind(end.group(2), true);
    }

    private void comment(int open) {
        int end = all.indexOf("#}", at);
        if (end < 0) {
            throw new UnknownConstruct(lineOf(open), "a comment without end");
        }
        String control = end > at && "-+".indexOf(all.charAt(end - 1)) >= 0 ? all.substring(end - 1, end) : "";
        at = end + 2;
        behind(control, true);
    }

    /** Skips the whitespace after a tag, according to its whitespace control. */
    private void behind(String control, boolean takesLineBreak) {
        int end = at;
        if (control.equals("-")) {
            at = PythonText.skipSpace(all, at);
        } else if (control.isEmpty() && takesLineBreak && all.startsWith("\n", at)) {
            at++;
        }
        beginsLine = at > end && all.charAt(at - 1) == '\n';
    }

    private void tag(boolean isOutput) {
        int begin = lineOf(at);
        add(isOutput ? Kind.OUTPUT : Kind.STATEMENT, "", at);
        String close = isOutput ? "}}" : "%}";
        Deque<Character> open = new ArrayDeque<>();
        Matcher word = WORD.matcher(all);
        while (true) {
            at = PythonText.skipSpace(all, at);
            if (at >= all.length()) {
                throw new UnknownConstruct(begin, "a tag without end");
            }
            String control = all.startsWith("-" + close, at) ? "-" : !isOutput && all.startsWith("+%}", at) ? "+" : "";
            if (open.isEmpty() && all.startsWith(close, at + control.length())) {
                add(Kind.CLOSE, "", at);
                at += control.length() + 2;
                behind(control, !isOutput);
                return;
            }
            if (!word.region(at, all.length()).lookingAt()) {
                throw new UnknownConstruct(lineOf(at), "the sign " + all.substring(at, all.offsetByCodePoints(at, 1)));
            }
            add(word, open);
            at = word.end();
        }
    }

    private void add(Matcher word, Deque<Character> open) {
        String text = word.group();
        if (word.group("string") != null) {
            add(Kind.STRING, QuotedText.read(text.substring(1, text.length() - 1), lineOf(at)), at);
        } else if (word.group("name") != null) {
            add(Kind.NAME, text, at);
        } else if (word.group("integer") != null) {
            add(Kind.INTEGER, text, at);
        } else if (word.group("decimal") != null) {
            add(Kind.DECIMAL, text, at);
        } else {
            add(Kind.SIGN, text, at);
            balance(text.charAt(0), open);
        }
    }

    /** Tracks open brackets, because a closing delimiter inside brackets does not end the tag. */
    private void balance(char sign, Deque<Character> open) {
        int opening = "([{".indexOf(sign);
        if (opening >= 0) {
            open.push(")]}".charAt(opening));
        } else if (")]}".indexOf(sign) >= 0 && (open.isEmpty() || open.pop() != sign)) {
            throw new UnknownConstruct(lineOf(at), "a " + sign + " that closes nothing");
        }
    }

    private void add(Kind kind, String text, int from) {
        if (kind != Kind.TEXT || !text.isEmpty()) {
            tokens.add(new Token(kind, text, lineOf(from)));
        }
    }

    private int lineOf(int place) {
        for (; counted < place; counted++) {
            line += all.charAt(counted) == '\n' ? 1 : 0;
        }
        return line;
    }
}
