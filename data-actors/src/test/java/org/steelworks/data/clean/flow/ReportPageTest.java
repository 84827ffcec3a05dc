package org.steelworks.data.clean.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.html.Html;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.evidence.Bins;
import org.steelworks.data.read.unit.UnitTally;

class ReportPageTest {
    @Test
    void shouldHighlightTheDiff() {
        String before = "a <b>bold</b> word";
        String after = "a bold word";

        assertThat(HtmlDiff.before(before, after)).isEqualTo("a <del>&lt;b&gt;bold&lt;/b&gt;</del> word");
        assertThat(HtmlDiff.after(before, after)).isEqualTo("a <ins>bold</ins> word");
        assertThat(HtmlDiff.after("same", "same")).isEqualTo("same");
    }

    @Test
    void shouldNotSplitSurrogatePairs() {
        // Same high surrogate.
        assertThat(HtmlDiff.after("\uD83D\uDE00", "\uD83D\uDE01")).isEqualTo("<ins>\uD83D\uDE01</ins>");
        // Same low surrogate.
        assertThat(HtmlDiff.after("\uD83C\uDE00", "\uD83D\uDE00")).isEqualTo("<ins>\uD83D\uDE00</ins>");
    }

    @Test
    void shouldDrawTheFilterBound() {
        Html page = new Html();
        StatisticRange range = new StatisticRange("text_len", "min_len", 10, "max_len", 1e18);

        Histogram.draw(Map.of(Bins.of(5), 3L, Bins.of(10), 4L, Bins.of(40), 9L), range, page);

        assertThat(page.toString())
                .contains("class=out><title>5 to 5.5: 3</title>", "><title>10 to 11: 4</title>", "text_len</text>")
                .contains(">9</text>")
                .containsOnlyOnce("class=bound");
    }

    @Test
    void shouldEscapeInputText() {
        PrepareReport.Cause cause =
                new PrepareReport.Cause("key \"<x>\" is missing", 2, 7, "a&b.jsonl", "<script>alert(1)</script>");
        UnitTally total = new UnitTally(2, 2, 0, 0, 0, 2, Map.of(), Map.of("input", 2L), List.of());

        String page = ReportPage.of(
                List.of(), new ReportPage.Totals(total, List.of(cause), List.of("<i>note</i>"), List.of()));

        assertThat(page)
                .contains("<b>0 of 0</b> documents were kept")
                .contains("key &quot;&lt;x&gt;&quot; is missing", "a&amp;b.jsonl, line 7 of quarantine.jsonl")
                .contains("&lt;script&gt;alert(1)&lt;/script&gt;", "&lt;i&gt;note&lt;/i&gt;")
                .contains("leaves out of documents</h2><ul><li>input: 2")
                .doesNotContain("<script", "<i>");
    }
}
