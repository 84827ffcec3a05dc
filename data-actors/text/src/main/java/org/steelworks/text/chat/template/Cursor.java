package org.steelworks.text.chat.template;

import java.util.List;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/** The parser's position in a template's tokens. It also tracks the nesting depth. */
final class Cursor {
    /** The nesting limit: four times the deepest of 159 known templates, and shallow enough for a thread's stack. */
    private static final int MAX_NESTING = 40;

    private final List<Token> tokens;
    private int position;
    private int depth;
    private int maxDepth;

    Cursor(List<Token> tokens) {
        this.tokens = tokens;
    }

    Token token() {
        return tokens.get(position);
    }

    Token peekNext() {
        return tokens.get(Math.min(position + 1, tokens.size() - 1));
    }

    Token take() {
        Token token = token();
        position += token.kind() == Kind.END ? 0 : 1;
        return token;
    }

    boolean isSymbol(String text) {
        return token().is(Kind.SIGN, text);
    }

    boolean isName(String text) {
        return token().is(Kind.NAME, text);
    }

    boolean acceptSymbol(String text) {
        return isSymbol(text) && take() != null;
    }

    boolean acceptName(String text) {
        return isName(text) && take() != null;
    }

    void expectSymbol(String text) {
        if (!acceptSymbol(text)) {
            throw unexpected("'" + text + "'");
        }
    }

    void expectName(String text) {
        if (!acceptName(text)) {
            throw unexpected("'" + text + "'");
        }
    }

    String name() {
        if (token().kind() != Kind.NAME) {
            throw unexpected("a name");
        }
        return take().text();
    }

    long integer() {
        Token number = take();
        try {
            return Long.parseLong(number.text());
        } catch (NumberFormatException tooLarge) {
            throw new UnknownConstruct(number.line(), "the number " + number.text());
        }
    }

    void expectTagEnd() {
        if (take().kind() != Kind.CLOSE) {
            position--;
            throw unexpected("the end of the tag");
        }
    }

    void enter() {
        depth++;
        maxDepth = Math.max(maxDepth, depth);
        if (depth > MAX_NESTING) {
            throw unknown("more than " + MAX_NESTING + " parts within one another");
        }
    }

    void leave() {
        depth--;
    }

    int maxDepth() {
        return maxDepth;
    }

    UnknownConstruct unknown(String description) {
        return new UnknownConstruct(token().line(), description);
    }

    UnknownConstruct unexpected(String expected) {
        Token found = token();
        String description = found.text().isEmpty() ? "the end of a tag" : "'" + found.text() + "'";
        return unknown(description + " where " + expected + " is expected");
    }
}
