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
    private static final Pattern TOKEN = Pattern.compile(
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
    private int position;
    private int line = 1;
    /** The offset up to which lines have been counted. */
    private int counted;

    private boolean beginsLine = true;

    private Lexer(String source) {
        this.all = source;
    }

    static List<Token> tokenize(String template) {
        String lines = template.replace("\r\n", "\n").replace('\r', '\n');
        // Like Jinja, drop a single trailing line break.
        Lexer lexer = new Lexer(lines.endsWith("\n") ? lines.substring(0, lines.length() - 1) : lines);
        lexer.run();
        return lexer.tokens;
    }

    private void run() {
        for (int open = openingIndex(); open >= 0; open = openingIndex()) {
            Matcher raw = RAW.matcher(all).region(open, all.length());
            boolean isRaw = raw.lookingAt();
            char symbol = all.charAt(open + 1);
            char control = open + 2 < all.length() ? all.charAt(open + 2) : ' ';
            text(open, control, symbol == '{');
            position = open + (control == '-' || control == '+' ? 3 : 2);
            if (isRaw) {
                position = raw.end();
                raw(raw.group(1) != null);
            } else if (symbol == '#') {
                comment(open);
            } else {
                tag(symbol == '{');
            }
        }
        add(Kind.TEXT, all.substring(position), position);
        add(Kind.END, "", all.length());
    }

    private int openingIndex() {
        for (int open = all.indexOf('{', position); open >= 0; open = all.indexOf('{', open + 1)) {
            if (open + 1 < all.length() && "{%#".indexOf(all.charAt(open + 1)) >= 0) {
                return open;
            }
        }
        return -1;
    }

    /** Emits the text before a tag, after applying the tag's whitespace control. */
    private void text(int to, char control, boolean isOutput) {
        String text = all.substring(position, to);
        int begin = text.lastIndexOf('\n') + 1;
        if (control == '-') {
            text = PythonText.stripTrailing(text);
        } else if (control != '+'
                && !isOutput
                && (begin > 0 || beginsLine)
                && PythonText.skipSpace(text, begin) == text.length()) {
            text = text.substring(0, begin);
        }
        add(Kind.TEXT, text, position);
    }

    private void raw(boolean strips) {
        beginsLine = false;
        if (strips) {
            position = PythonText.skipSpace(all, position);
            beginsLine = all.charAt(position - 1) == '\n';
        }
        Matcher end = END_RAW.matcher(all);
        if (!end.find(position)) {
            throw new UnknownConstruct(lineOf(position), "a {% raw %} without end");
        }
        text(end.start(), end.group(1).isEmpty() ? ' ' : end.group(1).charAt(0), false);
        position = end.end();
        trimAfterTag(end.group(2), true);
    }

    private void comment(int open) {
        int end = all.indexOf("#}", position);
        if (end < 0) {
            throw new UnknownConstruct(lineOf(open), "a comment without end");
        }
        String control = end > position && "-+".indexOf(all.charAt(end - 1)) >= 0 ? all.substring(end - 1, end) : "";
        position = end + 2;
        trimAfterTag(control, true);
    }

    /** Skips the whitespace after a tag, according to its whitespace control. */
    private void trimAfterTag(String control, boolean trimLineBreak) {
        int end = position;
        if (control.equals("-")) {
            position = PythonText.skipSpace(all, position);
        } else if (control.isEmpty() && trimLineBreak && all.startsWith("\n", position)) {
            position++;
        }
        beginsLine = position > end && all.charAt(position - 1) == '\n';
    }

    private void tag(boolean isOutput) {
        int begin = lineOf(position);
        add(isOutput ? Kind.OUTPUT : Kind.STATEMENT, "", position);
        String close = isOutput ? "}}" : "%}";
        Deque<Character> open = new ArrayDeque<>();
        Matcher word = TOKEN.matcher(all);
        while (true) {
            position = PythonText.skipSpace(all, position);
            if (position >= all.length()) {
                throw new UnknownConstruct(begin, "a tag without end");
            }
            String control = all.startsWith("-" + close, position)
                    ? "-"
                    : !isOutput && all.startsWith("+%}", position) ? "+" : "";
            if (open.isEmpty() && all.startsWith(close, position + control.length())) {
                add(Kind.CLOSE, "", position);
                position += control.length() + 2;
                trimAfterTag(control, !isOutput);
                return;
            }
            if (!word.region(position, all.length()).lookingAt()) {
                throw new UnknownConstruct(
                        lineOf(position), "the sign " + all.substring(position, all.offsetByCodePoints(position, 1)));
            }
            add(word, open);
            position = word.end();
        }
    }

    private void add(Matcher word, Deque<Character> open) {
        String text = word.group();
        if (word.group("string") != null) {
            add(Kind.STRING, QuotedText.read(text.substring(1, text.length() - 1), lineOf(position)), position);
        } else if (word.group("name") != null) {
            add(Kind.NAME, text, position);
        } else if (word.group("integer") != null) {
            add(Kind.INTEGER, text, position);
        } else if (word.group("decimal") != null) {
            add(Kind.DECIMAL, text, position);
        } else {
            add(Kind.SIGN, text, position);
            balance(text.charAt(0), open);
        }
    }

    /** Tracks open brackets, because a closing delimiter inside brackets does not end the tag. */
    private void balance(char symbol, Deque<Character> open) {
        int openingIndex = "([{".indexOf(symbol);
        if (openingIndex >= 0) {
            open.push(")]}".charAt(openingIndex));
        } else if (")]}".indexOf(symbol) >= 0 && (open.isEmpty() || open.pop() != symbol)) {
            throw new UnknownConstruct(lineOf(position), "a " + symbol + " that closes nothing");
        }
    }

    private void add(Kind kind, String text, int from) {
        if (kind != Kind.TEXT || !text.isEmpty()) {
            tokens.add(new Token(kind, text, lineOf(from)));
        }
    }

    private int lineOf(int offset) {
        for (; counted < offset; counted++) {
            line += all.charAt(counted) == '\n' ? 1 : 0;
        }
        return line;
    }
}
