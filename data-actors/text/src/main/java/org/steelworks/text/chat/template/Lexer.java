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

    private final String source;
    private final List<Token> tokens = new ArrayList<>();
    private int position;
    private int line = 1;
    /** The offset up to which lines have been counted. */
    private int countedOffset;

    private boolean atLineStart = true;

    private Lexer(String source) {
        this.source = source;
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
            Matcher raw = RAW.matcher(source).region(open, source.length());
            boolean isRaw = raw.lookingAt();
            char symbol = source.charAt(open + 1);
            char whitespaceControl = open + 2 < source.length() ? source.charAt(open + 2) : ' ';
            text(open, whitespaceControl, symbol == '{');
            position = open + (whitespaceControl == '-' || whitespaceControl == '+' ? 3 : 2);
            if (isRaw) {
                position = raw.end();
                raw(raw.group(1) != null);
            } else if (symbol == '#') {
                comment(open);
            } else {
                tag(symbol == '{');
            }
        }
        add(Kind.TEXT, source.substring(position), position);
        add(Kind.END, "", source.length());
    }

    private int openingIndex() {
        for (int open = source.indexOf('{', position); open >= 0; open = source.indexOf('{', open + 1)) {
            if (open + 1 < source.length() && "{%#".indexOf(source.charAt(open + 1)) >= 0) {
                return open;
            }
        }
        return -1;
    }

    /** Emits the text before a tag, after applying the tag's whitespace control. */
    private void text(int to, char whitespaceControl, boolean isOutput) {
        String text = source.substring(position, to);
        int lineStart = text.lastIndexOf('\n') + 1;
        if (whitespaceControl == '-') {
            text = PythonText.stripTrailing(text);
        } else if (whitespaceControl != '+'
                && !isOutput
                && (lineStart > 0 || atLineStart)
                && PythonText.skipSpace(text, lineStart) == text.length()) {
            text = text.substring(0, lineStart);
        }
        add(Kind.TEXT, text, position);
    }

    private void raw(boolean strips) {
        atLineStart = false;
        if (strips) {
            position = PythonText.skipSpace(source, position);
            atLineStart = source.charAt(position - 1) == '\n';
        }
        Matcher end = END_RAW.matcher(source);
        if (!end.find(position)) {
            throw new UnknownConstruct(lineOf(position), "a {% raw %} without end");
        }
        text(end.start(), end.group(1).isEmpty() ? ' ' : end.group(1).charAt(0), false);
        position = end.end();
        trimAfterTag(end.group(2), true);
    }

    private void comment(int open) {
        int end = source.indexOf("#}", position);
        if (end < 0) {
            throw new UnknownConstruct(lineOf(open), "a comment without end");
        }
        String whitespaceControl =
                end > position && "-+".indexOf(source.charAt(end - 1)) >= 0 ? source.substring(end - 1, end) : "";
        position = end + 2;
        trimAfterTag(whitespaceControl, true);
    }

    /** Skips the whitespace after a tag, according to its whitespace control. */
    private void trimAfterTag(String whitespaceControl, boolean trimLineBreak) {
        int end = position;
        if (whitespaceControl.equals("-")) {
            position = PythonText.skipSpace(source, position);
        } else if (whitespaceControl.isEmpty() && trimLineBreak && source.startsWith("\n", position)) {
            position++;
        }
        atLineStart = position > end && source.charAt(position - 1) == '\n';
    }

    private void tag(boolean isOutput) {
        int startLine = lineOf(position);
        add(isOutput ? Kind.OUTPUT : Kind.STATEMENT, "", position);
        String close = isOutput ? "}}" : "%}";
        Deque<Character> expectedClosers = new ArrayDeque<>();
        Matcher tokenMatcher = TOKEN.matcher(source);
        while (true) {
            position = PythonText.skipSpace(source, position);
            if (position >= source.length()) {
                throw new UnknownConstruct(startLine, "a tag without end");
            }
            String whitespaceControl = source.startsWith("-" + close, position)
                    ? "-"
                    : !isOutput && source.startsWith("+%}", position) ? "+" : "";
            if (expectedClosers.isEmpty() && source.startsWith(close, position + whitespaceControl.length())) {
                add(Kind.CLOSE, "", position);
                position += whitespaceControl.length() + 2;
                trimAfterTag(whitespaceControl, !isOutput);
                return;
            }
            if (!tokenMatcher.region(position, source.length()).lookingAt()) {
                throw new UnknownConstruct(
                        lineOf(position),
                        "the sign " + source.substring(position, source.offsetByCodePoints(position, 1)));
            }
            add(tokenMatcher, expectedClosers);
            position = tokenMatcher.end();
        }
    }

    private void add(Matcher tokenMatcher, Deque<Character> expectedClosers) {
        String text = tokenMatcher.group();
        if (tokenMatcher.group("string") != null) {
            add(Kind.STRING, QuotedText.unescape(text.substring(1, text.length() - 1), lineOf(position)), position);
        } else if (tokenMatcher.group("name") != null) {
            add(Kind.NAME, text, position);
        } else if (tokenMatcher.group("integer") != null) {
            add(Kind.INTEGER, text, position);
        } else if (tokenMatcher.group("decimal") != null) {
            add(Kind.DECIMAL, text, position);
        } else {
            add(Kind.SIGN, text, position);
            balance(text.charAt(0), expectedClosers);
        }
    }

    /** Tracks open brackets, because a closing delimiter inside brackets does not end the tag. */
    private void balance(char symbol, Deque<Character> expectedClosers) {
        int openingIndex = "([{".indexOf(symbol);
        if (openingIndex >= 0) {
            expectedClosers.push(")]}".charAt(openingIndex));
        } else if (")]}".indexOf(symbol) >= 0 && (expectedClosers.isEmpty() || expectedClosers.pop() != symbol)) {
            throw new UnknownConstruct(lineOf(position), "a " + symbol + " that closes nothing");
        }
    }

    private void add(Kind kind, String text, int from) {
        if (kind != Kind.TEXT || !text.isEmpty()) {
            tokens.add(new Token(kind, text, lineOf(from)));
        }
    }

    private int lineOf(int offset) {
        for (; countedOffset < offset; countedOffset++) {
            line += source.charAt(countedOffset) == '\n' ? 1 : 0;
        }
        return line;
    }
}
