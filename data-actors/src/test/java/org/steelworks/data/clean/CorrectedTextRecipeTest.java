package org.steelworks.data.clean;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;
import org.steelworks.data.document.Document;

/** Checks that {@code steel-text-corrected} preserves ordinary writing and removes markup and junk. */
final class CorrectedTextRecipeTest {
    private final OperatorRecipe recipe =
            new OperatorRecipeReader(OperatorRegistry.standard()).bundled("steel-text-corrected");

    private String cleaned(String text) {
        OperatorRecipe.Outcome outcome = recipe.run(new Document("a", 0, text));
        assertThat(outcome).isInstanceOf(OperatorRecipe.Kept.class);
        return outcome.document().text();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                // angle brackets that are not HTML tags
                "The loop runs while i<n holds, and the smaller one wins where a<b and c>d.",
                "Write for (int i=0;i<n;i++) and keep a List<String> of names, or a Map<Key, Value>.",
                "If p<q and q<r then p<r; copy it with cp <source> <target> and you are done.",
                "Include #include <map> and #include <time.h> before the other lines of the file.",
                // numbers
                "For the bread take 2.5 kilograms of fine wheat flour. For the cake take 1.5 kilograms of fine wheat flour.",
                "Mix it at 3.14 metres above the old wooden floor! Then at 7.14 metres above the old wooden floor!",
                "Use approx. 2 spoons of the brown cane sugar here. Use approx. 3 spoons of the brown cane sugar here.",
                "Ask Mr. Brown who lives in the house by the river. Then ask Mrs. Brown who lives in the house by the river.",
                "The night was at -5 degrees in the whole valley. The night was at 5 degrees in the whole valley.",
                "4.1.2.3 Managing the storage of a house\nSee also 4.1.2.4 on the next page, where the cellar is described.",
                "Version 17.4.1.2 replaces version 16.0.3.1 on all the machines of the school.",
                // zero-width joiners and non-joiners
                "The family \uD83D\uDC68\u200D\uD83D\uDC69\u200D\uD83D\uDC67 went out with the dog \uD83D\uDC15\u200D\uD83E\uDDBA, all of them glad \u2764\uFE0F\u200D\uD83D\uDD25.",
                "می\u200Cخواهم به خانه بروم و کتاب بخوانم",
                // Chinese punctuation
                "春天来了。孩子们问：“花开了吗？”老师说：“开了！看，那边（河边）就是。”",
                "《红楼梦》、《西游记》……都是名著；你读过哪一本？——我都读过～那么这个周末我们去图书馆借书吧",
                // labels that resemble URL schemes, and typographic punctuation
                "Ingredients:flour and water and salt\nTime:half an hour until it is brown",
                "I said \u201Cwait\u201D \u2013 and he didn\u2019t listen to any of it \u2026",
            })
    void shouldPreserveOrdinaryProse(String text) {
        assertThat(cleaned(text)).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "<p>The first of the lines</p><p>and the second &amp; last of them</p> | `The first of the lines\nand the second & last of them`",
                "<div class=\"a\">An old <b>bold</b> word<br>and a line with i<n in it</div> | `An old bold word\nand a line with i<n in it`",
                "<ul><li>bread and butter</li><li>milk and honey</li></ul> | `* bread and butter\n* milk and honey`",
                "The script <script>if (a < b) run();</script>is gone and the text is here | The script is gone and the text is here",
                "The server 192.168.1.17:8080 answers, and 203.0.113.9 does not answer | The server :8080 answers, and  does not answer",
                "地址是https://example.org/a?b=1。然后我们继续往下读这一段话，直到最后。 | 地址是。然后我们继续往下读这一段话，直到最后。",
                "Read it (at www.example.org/a_(b)), then write to me about the garden. | Read it (at ), then write to me about the garden.",
                "ＡＢＣ１２３，这些宽的字母和数字变成了常见的宽度，标点却没有。 | ABC123，这些宽的字母和数字变成了常见的宽度，标点却没有。",
                "The mill stands by the river in the valley. Five men work there. The mill stands by the river in the valley. | The mill stands by the river in the valley. Five men work there.",
                "长江发源于青藏高原并流经十一个省级行政区最后注入东海。它很长。长江发源于青藏高原并流经十一个省级行政区最后注入东海。 | 长江发源于青藏高原并流经十一个省级行政区最后注入东海。它很长。",
            })
    void shouldRemoveMarkupAddressesAndRepeats(String text, String expected) {
        assertThat(cleaned(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                // fenced and inline code
                "Render it so:\n\n```html\n<div class=\"a\">\n\t<b>x &amp; y</b>\n</div>\n```\n\nThe `<br>` needs no end tag.",
                "Fetch it.\n\n~~~sh\nwget https://example.org/a.tgz\nping 192.168.100.17\nscp a me@example.org:\n~~~",
                "Set `url` to `https://example.org/v1` and write `&lt;` for the sign.",
                "An open fence:\n```\nThe same long line of the output again.\nThe same long line of the output again.",
                // indented code, also at the start
                "Install it first:\n\n    tool add https://example.org/tool\n    tool add https://example.org/tool\n\nThen run it.",
                "    total = total + price_of_the_item\n    total = total + price_of_the_item",
                // source files
                "/*\n * See https://example.org/spec for the meaning of all these fields.\n */\nclass Box<T> {\n\tList<T> items = load(\"<b>\" + name + \"</b>\");\n\tint size() {\n\t\treturn items.size();\n\t}\n}",
                "import numpy as np\n\n# From https://example.org/paper\n\ndef f(x, w):\n    y = x@w.real\n    y = np.maximum(y, lower_bound_of_y)\n    y = np.maximum(y, lower_bound_of_y)\n    return y",
                "# See https://example.org/limits\nlimit = 3",
                "all: main.o\n\tcc -o app main.o\n\nclean:\n\trm -f app main.o",
                "{\n  \"home\": \"https://example.org\",\n  \"host\": \"192.168.100.17\",\n  \"ports\": [80, 443]\n}",
                // formulas
                "Let $a<b$, $b>c$, $\\{x_1, x_2\\}$, $(1+2)^{-3}$ and $[0, 1)$ be given.",
                "\\newcommand{\\R}{\\mathbb{R}}\nThen $f: \\R \\to \\R$ has the change ∆f, and the proof is done. □",
                "于是\n$$\n\\begin{bmatrix}\n1 & 0 & 0 & 0 \\\\\n0 & 1 & 0 & 0 \\\\\n0 & 0 & 1 & 0\n\\end{bmatrix}\n$$\n是投影。",
                "计算：\n12+30=42\n(7-2)*3=15\n100/4=25",
                // tables
                "Prices\n\n| Year | Low  | High      |\n|------|------|-----------|\n| 2019 | 1.50 | 2.75<br>▲ |\n| 2020 | 1.25 | 3.00      |",
                "year\tlow\thigh\n2019\t1.50\t2.75\n2020\t1.25\t3.00",
                "year,low,high\n2019,1.50,2.75\n2020,1.25,3.00\n2021,1.75,3.25",
                "+------+------+\n| 2019 | 1.50 |\n+------+------+\n| 2020 | 1.25 |\n+------+------+",
                "┌──────┬──────┐\n│year│low│\n├──────┼──────┤\n│2019│1.50│\n└──────┴──────┘",
                "Results\n==============================\n\nAll of it held.",
                // numbers in a sentence
                "It ran from 1914-07-28 to 1918-11-11, or 1,568 days.",
            })
    void shouldKeepCodeFormulasAndTables(String text) {
        assertThat(cleaned(text)).isEqualTo(text);
    }

    @Test
    void shouldCleanTheProseAroundCode() {
        assertThat(cleaned("Ask <b>me</b> at me@example.org, \uFDD0 or run:\r\n```\r\nmail me@example.org\r\n```\r\n"))
                .isEqualTo("Ask me at , \uFDD0 or run:\n```\nmail me@example.org\n```");
        assertThat(
                        cleaned(
                                "<html>\n  <script>\n    var a = `b`;\n  </script>\n\n    <p>The text of the page</p>\n</html>"))
                .isEqualTo("The text of the page");
        assertThat(cleaned("    An indented paragraph is prose, so write to me@example.org about it."))
                .isEqualTo("An indented paragraph is prose, so write to  about it.");
        assertThat(cleaned("It costs $5 at www.example.org and $6 in the shop."))
                .isEqualTo("It costs $5 at  and $6 in the shop.");
    }

    @Test
    void shouldKeepASingleRecordLongerThanTheSplitLimit() {
        String book = IntStream.range(0, 30_000)
                .mapToObj(i -> "w" + Integer.toString(i, 26).replaceAll("\\d", "x$0x") + "w")
                .collect(Collectors.joining(" "));
        assertThat(cleaned(book)).hasSizeGreaterThan(100_000).isEqualTo(book);
        assertThat(recipe.maxDocumentChars()).isEqualTo(100_000);
    }

    static Stream<String> junk() {
        Random random = new Random(1);
        return Stream.of(
                "!!!@@@###$$$",
                "★☆ ==== #### $$$$ ^^^^ ".repeat(12),
                "$$$ WIN $$$ !!! *** NOW *** !!! $$$",
                "-----\n=====\n*****\n-----",
                "```\n" + "#$%^&*@!~".repeat(9) + "\n```",
                "    ;;;;{{{{}}}};;;;\n    ((((####))));;;;",
                "buy cheap pills now ".repeat(50),
                "    click here now\n".repeat(50),
                "| buy | now |\n".repeat(50),
                "offer = best(price);\n".repeat(50),
                "点击这里看苹果".repeat(3) + "哈".repeat(200),
                random.ints(200, 0, 99_999).mapToObj(Integer::toString).collect(Collectors.joining(" ")),
                random.ints(4000, ' ', '~').mapToObj(Character::toString).collect(Collectors.joining()));
    }

    @ParameterizedTest
    @MethodSource("junk")
    void shouldDropJunkInAnyLayout(String text) {
        assertThat(recipe.run(new Document("a", 0, text))).isInstanceOf(OperatorRecipe.Dropped.class);
    }

    @Test
    void shouldKeepDataJuicerBehaviorWithDefaultParameters() {
        assertThat(((Mapper) Cases.operator("clean_html_mapper", "{}")).map("while i<n do"))
                .isEqualTo("while i");
        assertThat(((Mapper) Cases.operator("clean_ip_mapper", "{}")).map("4.1.2.3 Managing"))
                .isEqualTo(" Managing");
        assertThat(((Mapper) Cases.operator("fix_unicode_mapper", "{}")).map("，：？"))
                .isEqualTo(",:?");
        assertThat(((Mapper) Cases.operator("whitespace_normalization_mapper", "{}")).map("a\u200Db"))
                .isEqualTo("a b");
        assertThat(((Mapper) Cases.operator("clean_links_mapper", "{}")).map("Time:noon"))
                .isEmpty();
    }
}
