package org.steelworks.text.html;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.steelworks.text.html.TokenSink.Content;

/**
 * A single-pass HTML5 tokenizer over UTF-8 bytes. It handles truncated documents like selectolax's Modest engine. A
 * truncated tag name becomes text. A tag that ends inside a quoted attribute is dropped. After a final {@code <}, all
 * text since the last tag becomes a tag name.
 */
final class HtmlTokenizer {
    private static final String OPENS_CDATA = "[CDATA[";
    private static final String DOCTYPE = "doctype";

    private final byte[] html;
    private final TokenSink sink;

    private Content content = Content.DATA;
    private int cursor;

    /** Where the text since the last token begins. */
    private int textStart;

    private boolean blank = true;
    private boolean hasNul;

    /** Whether the text since the last token is discarded, which happens after an empty CDATA section. */
    private boolean discardText;

    private HtmlTokenizer(byte[] html, TokenSink sink) {
        this.html = html;
        this.sink = sink;
    }

    /** Passes every token to the sink, including the end-of-document token. */
    static void run(byte[] html, TokenSink sink) {
        HtmlTokenizer tokenizer = new HtmlTokenizer(html, sink);
        while (tokenizer.cursor < html.length) {
            String textElement = tokenizer.next();
            while (textElement != null && tokenizer.cursor < html.length) {
                textElement = tokenizer.textOnlyContent(textElement);
            }
        }
        sink.accept(HtmlToken.of(HtmlToken.END));
    }

    /** Reads text and the markup after it. Returns the tag name if it opens a text-only element, and otherwise null. */
    private String next() {
        while (cursor < html.length) {
            if (html[cursor] != '<') {
                data();
            } else {
                int tagStart = cursor++;
                if (cursor == html.length) {
                    endAfterLessThan();
                    return null;
                }
                byte b = html[cursor];
                if (AsciiBytes.isLetter(b)) {
                    flush(tagStart);
                    textStart = cursor;
                    return tag(false);
                }
                if (b == '!' || b == '?') {
                    flush(tagStart);
                    cursor += b == '!' ? 1 : 0;
                    textStart = cursor;
                    if (b == '?') {
                        bogusComment();
                    } else {
                        declaration();
                    }
                    return null;
                }
                if (b == '/') {
                    cursor++;
                    if (cursor == html.length) {
                        blank = false;
                    } else if (AsciiBytes.isLetter(html[cursor])) {
                        flush(tagStart);
                        textStart = cursor;
                        return tag(true);
                    } else if (html[cursor] == '>') {
                        cursor++;
                    } else {
                        flush(tagStart);
                        textStart = cursor;
                        bogusComment();
                        return null;
                    }
                } else {
                    blank = false;
                }
            }
        }
        flush(html.length);
        return null;
    }

    /** Scans text up to the next {@code <}. */
    private void data() {
        int end = cursor;
        for (; end < html.length && html[end] != '<'; end++) {
            byte b = html[end];
            if (b == 0 && !hasNul) {
                hasNul = true;
            } else if (blank && !AsciiBytes.isSpace(b)) {
                blank = false;
            }
        }
        cursor = end;
    }

    private void endAfterLessThan() {
        if (textStart == 0) {
            blank = false;
            flush(html.length);
        } else {
            emit(HtmlToken.tag(AsciiBytes.lowerCase(html, textStart, html.length), false, false, List.of()));
        }
    }

    /** Emits the pending text up to {@code end}, if there is any. */
    private void flush(int end) {
        if (!discardText && end > textStart) {
            emit(HtmlToken.text(CharacterReferences.decode(html, textStart, end, true), false, blank, hasNul));
        }
    }

    /** Emits a token and starts a new text run. */
    private void emit(HtmlToken token) {
        content = sink.accept(token);
        textStart = cursor;
        blank = true;
        hasNul = false;
        discardText = false;
    }

    /** Reads a tag, starting at its name. */
    private String tag(boolean closing) {
        while (cursor < html.length
                && !AsciiBytes.isSpace(html[cursor])
                && html[cursor] != '/'
                && html[cursor] != '>') {
            cursor++;
        }
        if (cursor == html.length) {
            if (!discardText) {
                TokenText name = CharacterReferences.decode(html, textStart, cursor, true);
                emit(HtmlToken.text(name, closing, !closing && blank, false));
            }
            return null;
        }
        return attributes(AsciiBytes.lowerCase(html, textStart, cursor), closing);
    }

    /** Reads the rest of a tag after its name. */
    private String attributes(String name, boolean closing) {
        TagReader reader = new TagReader(html, cursor, Element.keepsAttributes(name));
        boolean complete = reader.read();
        cursor = reader.end();
        if (!complete) {
            return null;
        }
        emit(HtmlToken.tag(name, closing, reader.isSelfClosing(), reader.attributes()));
        return content == Content.DATA ? null : name;
    }

    private void declaration() {
        if (html.length - textStart >= 2 && html[textStart] == '-' && html[textStart + 1] == '-') {
            cursor = textStart + 2;
            comment();
        } else if (html.length - textStart < OPENS_CDATA.length()) {
            shortDeclaration();
        } else if (AsciiBytes.matchesIgnoringCase(html, textStart, html.length, DOCTYPE)) {
            doctype();
        } else if (new String(html, textStart, OPENS_CDATA.length(), StandardCharsets.ISO_8859_1).equals(OPENS_CDATA)
                && sink.isForeign()) {
            cdataSection();
        } else {
            bogusComment();
        }
    }

    /**
     * Handles a {@code <!} with fewer than seven bytes after it. Everything after the bogus comment is text, even if it
     * looks like markup.
     */
    private void shortDeclaration() {
        bogusComment();
        if (cursor < html.length) {
            int rest = cursor;
            cursor = html.length;
            emit(HtmlToken.text(CharacterReferences.decode(html, rest, cursor, true), false, false, false));
        }
    }

    private void bogusComment() {
        while (cursor < html.length && html[cursor] != '>') {
            cursor++;
        }
        cursor = Math.min(html.length, cursor + 1);
        emit(HtmlToken.of(HtmlToken.COMMENT));
    }

    /**
     * Reads a comment after its {@code <!--}. It ends at {@code -->}, at {@code --!>}, or at an immediate {@code >}.
     */
    private void comment() {
        CommentState state = CommentState.START;
        while (cursor < html.length) {
            byte b = html[cursor++];
            if (b == '>' && state.mayEnd) {
                break;
            }
            state = state.next(b);
        }
        emit(HtmlToken.of(HtmlToken.COMMENT));
    }

    /** Skips a doctype. If it continues after its name and fewer than six bytes remain, it consumes them all. */
    private void doctype() {
        cursor = skipSpace(textStart + DOCTYPE.length());
        while (cursor < html.length && html[cursor] != '>' && !AsciiBytes.isSpace(html[cursor])) {
            cursor++;
        }
        cursor = skipSpace(cursor);
        if (cursor < html.length && html[cursor] != '>' && html.length - cursor < "public".length()) {
            cursor = html.length;
        }
        while (cursor < html.length && html[cursor] != '>') {
            cursor++;
        }
        cursor = Math.min(html.length, cursor + 1);
        emit(HtmlToken.of(HtmlToken.DOCTYPE));
    }

    private int skipSpace(int position) {
        int end = position;
        while (end < html.length && AsciiBytes.isSpace(html[end])) {
            end++;
        }
        return end;
    }

    /**
     * Reads a CDATA section and decodes its references. After an empty section, the text up to the next tag is
     * discarded.
     */
    private void cdataSection() {
        int text = textStart + OPENS_CDATA.length();
        int end = text;
        while (end < html.length && !(html[end] == '>' && html[end - 1] == ']' && html[end - 2] == ']')) {
            end++;
        }
        int textEnd = end == html.length ? end : end - 2;
        cursor = Math.min(html.length, end + 1);
        if (textEnd > text) {
            emit(HtmlToken.text(CharacterReferences.decode(html, text, textEnd, false), false, false, false));
        } else {
            textStart = cursor;
            blank = false;
            discardText = true;
        }
    }

    /** Reads the content of an element that has no markup inside, and its end tag. */
    private String textOnlyContent(String name) {
        if (content == Content.PLAIN) {
            int text = cursor;
            cursor = html.length;
            emit(HtmlToken.text(CharacterReferences.plain(html, text, cursor), false, false, false));
            return null;
        }
        return content == Content.SCRIPT ? script(name) : rawText(name);
    }

    private String script(String name) {
        int text = cursor;
        int endOfName = new ScriptScanner(html, cursor).endOfName();
        int end = endOfName < 0 ? html.length : endOfName - name.length() - 2;
        cursor = endOfName < 0 ? end : endOfName;
        if (end > text) {
            emit(HtmlToken.text(CharacterReferences.plain(html, text, end), false, false, false));
        }
        return endOfName < 0 ? null : attributes(name, true);
    }

    /**
     * Reads the content of an element such as {@code textarea} or {@code style}. Another element's end tag enables
     * reference decoding. After such a tag, the content is lost if the document ends with {@code <} or inside an end
     * tag.
     */
    private String rawText(String name) {
        int text = cursor;
        boolean otherTag = false;
        boolean decodeReferences = content == Content.ESCAPABLE;
        while (cursor < html.length) {
            if (html[cursor++] != '<') {
                continue;
            }
            if (cursor < html.length && html[cursor] == '/') {
                cursor++;
                int nameFrom = cursor;
                while (cursor < html.length && AsciiBytes.isLetter(html[cursor])) {
                    cursor++;
                }
                if (cursor < html.length && cursor > nameFrom && endsName(html[cursor])) {
                    if (name.equals(AsciiBytes.lowerCase(html, nameFrom, cursor))) {
                        if (nameFrom - 2 > text) {
                            emit(rawTextToken(text, nameFrom - 2, decodeReferences));
                        }
                        return attributes(name, true);
                    }
                    otherTag = true;
                    decodeReferences = true;
                    cursor++;
                    continue;
                }
            }
            if (cursor == html.length && otherTag) {
                return null;
            }
        }
        emit(rawTextToken(text, html.length, decodeReferences));
        return null;
    }

    private static boolean endsName(byte b) {
        return AsciiBytes.isSpace(b) || b == '/' || b == '>';
    }

    private HtmlToken rawTextToken(int text, int end, boolean decodeReferences) {
        TokenText decoded = decodeReferences
                ? CharacterReferences.decode(html, text, end, false)
                : CharacterReferences.plain(html, text, end);
        return HtmlToken.text(decoded, false, false, false);
    }

    private enum CommentState {
        START(true),
        START_DASH(true),
        INSIDE(false),
        DASH(false),
        DASHES(true),
        BANG(true);

        private final boolean mayEnd;

        CommentState(boolean mayEnd) {
            this.mayEnd = mayEnd;
        }

        private CommentState next(byte b) {
            if (b == '-') {
                return switch (this) {
                    case START -> START_DASH;
                    case INSIDE, BANG -> DASH;
                    default -> DASHES;
                };
            }
            return b == '!' && this == DASHES ? BANG : INSIDE;
        }
    }
}
