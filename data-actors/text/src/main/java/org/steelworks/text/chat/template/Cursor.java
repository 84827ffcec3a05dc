package org.steelworks.text.chat.template;

import java.util.List;
import org.steelworks.text.chat.template.Token.Kind;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/** The parser's position in a template's tokens. It also tracks the nesting depth. */
final class Cursor {
    /** The nesting limit: four times the deepest of 159 known templates, and shallow enough for a thread's stack. */
    private static final int NESTING = 40;

    private final List<Token> tokens;
    private int at;
    private int depth;
    private int nesting;

    Cursor(List<Token> tokens) {
        this.tokens = tokens;
    }

    Token token() {
        return tokens.get(at);
    }

    Token following() {
        return tokens.get(Math.min(at + 1, tokens.size() - 1));
    }

    Token take() {
        Token token = token();
        at += token.kind() == Kind.END ? 0 : 1;
        return token;
    }

    boolean isSign(String text) {
        return token().is(Kind.SIGN, text);
    }

    boolean isName(String text) {
        return token().is(Kind.NAME, text);
    }

    boolean takesSign(String text) {
        return isSign(text) && take() != null;
    }

    boolean takesName(String text) {
        return isName(text) && take() != null;
    }

    void mustSign(String text) {
        if (!takesSign(text)) {
            throw unexpected("'" + text + "'");
        }
    }

    void mustName(String text) {
        if (!takesName(text)) {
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

    void close() {
        if (take().kind() != Kind.CLOSE) {
            at--;
            throw unexpected("the end of the tag");
        }
    }

    void enter() {
        depth++;
        nesting = Math.max(nesting, depth);
        if (depth > NESTING) {
            throw unknown("more than " + NESTING + " parts within one another");
        }
    }

    void leave() {
        depth--;
    }

    int nesting() {
        return nesting;
    }

    UnknownConstruct unknown(String what) {
        return new UnknownConstruct(token().line(), what);
    }

    UnknownConstruct unexpected(String awaited) {
        Token found = token();
        String what = found.text().isEmpty() ? "the end of a tag" : "'" + found.text() + "'";
        return unknown(what + " where " + awaited + " is expected");
    }
}
