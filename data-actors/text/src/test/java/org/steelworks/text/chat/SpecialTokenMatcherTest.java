package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.text.chat.SpecialTokenMatcher.Piece;
import org.steelworks.text.chat.template.value.MarkedText;

class SpecialTokenMatcherTest {
    private final SpecialTokenMatcher matcher = new SpecialTokenMatcher(Set.of("<s>", "<s>>", "[end]"));

    @Test
    void shouldNotSplitIfNoMessageContainsAToken() {
        assertThat(split("<s>", "+a <s", "[end]", "+b", "<s>>")).containsExactly(new Piece(false, "<s>a <s[end]b<s>>"));
        assertThat(split()).isEmpty();
    }

    @Test
    void shouldMarkSpanWithInjectedTokenAsLiteral() {
        assertThat(split("<s>x<s>>u", "+a[end]b", "v[end]", "+c", "<s>"))
                .containsExactly(
                        new Piece(false, "<s>x<s>>"), new Piece(true, "ua[end]bv"), new Piece(false, "[end]c<s>"));
        assertThat(split("+<s>", "[end]", "+<s>>"))
                .containsExactly(new Piece(true, "<s>"), new Piece(false, "[end]"), new Piece(true, "<s>>"));
    }

    @Test
    void shouldNotMatchATokenThatOverlapsMessageText() {
        assertThat(split("<", "+s>", "a")).containsExactly(new Piece(true, "<s>a"));
        assertThat(split("+<s>", ">[end]")).containsExactly(new Piece(true, "<s>>"), new Piece(false, "[end]"));
        assertThat(split("+[en", "[end]")).containsExactly(new Piece(false, "[en[end]"));
    }

    @Test
    void shouldFindTheTokenThatATextBeginsWith() {
        assertThat(matcher.leadingSpecialToken(" \n<s>>a")).isEqualTo("<s>>");
        assertThat(matcher.leadingSpecialToken("a<s>")).isEmpty();
        assertThat(new SpecialTokenMatcher(Set.of()).leadingSpecialToken("<s>")).isEmpty();
    }

    /** A leading + marks an argument as message text. */
    private List<Piece> split(String... texts) {
        return matcher.split(MarkedText.concat(List.of(texts).stream()
                .map(text -> text.startsWith("+") ? MarkedText.ofMessage(text.substring(1)) : MarkedText.of(text))
                .toList()));
    }
}
