package org.steelworks.data.clean.contamination;

import static org.assertj.core.api.Assertions.assertThat;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.clean.Verdict;

final class DecontaminationFilterTest {
    private static final String FERRY = "How many goats does the ferry carry across the river?";
    private static final List<String> TOWNS = List.of("Millbrook", "Ashford", "Thornby", "Elmstead");

    private static Question question(String text, List<String> options) {
        return new Question("quiz", "quiz.csv, line 1", List.of(text), "", options);
    }

    private static DecontaminationFilter filter(Question... questions) {
        return new DecontaminationFilter(List.of(questions), List.of(), List.of());
    }

    private static boolean drops(DecontaminationFilter filter, String text) {
        return !filter.evaluate(text).keep();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                FERRY + " | HOW MANY GOATS DOES THE FERRY CARRY ACROSS THE RIVER",
                FERRY + " | `how  many\tgoats, does the “ferry” car-\nry\u00A0across the ri\u00ADver…`",
                FERRY + " | Ｈｏｗ ｍａｎｙ 🐐 goats does the **ferry** carry across the 𝐫𝐢𝐯𝐞𝐫",
                "Wie groß ist die Straße vor dem Rathaus in Köln? | WIE GROSS IST DIE STRASSE VOR DEM RATHAUS IN KO\u0308LN",
                "Ποιος είναι ο δρόμος προς τους παλιούς μύλους; | ΠΟΙΟΣ ΕΙΝΑΙ Ο ΔΡΟΜΟΣ ΠΡΟΣ ΤΟΥΣ ΠΑΛΙΟΥΣ ΜΥΛΟΥΣ",
                "Işıklı ırmağın kıyısında kaç değirmen vardır? | IŞIKLI IRMAĞIN KIYISINDA KAÇ DEĞİRMEN VARDIR",
                "渡船每次能运几只山羊（最多）？ | 渡船 每次,能运几只山羊(最多)",
                "渡し船は一度にヤギを何頭運べますか。 | 渡し船は、一度にﾔｷﾞを何頭運べますか",
                "नाव एक बार में नदी के पार कितनी बकरियाँ ले जाती है? | नाव एक बार में, नदी के पार कितनी बकरियाँ ले जाती है।",
            })
    void shouldIgnoreCaseSpacingAndPunctuation(String question, String copy) {
        DecontaminationFilter filter = filter(question(question, List.of()));
        assertThat(drops(filter, copy)).isTrue();
        assertThat(drops(filter, "Before it. " + copy + " After it.")).isTrue();
        assertThat(drops(filter, question.substring(2))).isFalse();
    }

    @Test
    void shouldIgnoreTheNormalizationForm() {
        String korean = "나룻배는 한 번에 염소를 몇 마리 실어 나릅니까?";
        assertThat(drops(filter(question(korean, List.of())), Normalizer.normalize(korean, Normalizer.Form.NFD)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Why?",
                "???",
                "Where is the old mill?",
                "Which of the following statements is correct?",
                "According to the passage, which one of the following statements is NOT true?",
                "下列说法正确的是",
                "根据上述材料，下列各项说法中不正确的一项是",
            })
    void shouldCountAShortOrFormulaicQuestionOnlyWithItsOptions(String text) {
        List<String> options = List.of("Millbrook Common", "Ashford Green", "Thornby Moor", "Elmstead");
        DecontaminationFilter filter = filter(question(text, options));

        assertThat(drops(filter, "An unrelated page asks: " + text + " Nobody knows."))
                .isFalse();
        assertThat(drops(filter, text + "\n" + String.join("\n", options))).isTrue();
        assertThat(drops(filter, text + " (A) Millbrook Common (B) Ashford Green (C) Thornby Moor (D) Elmstead"))
                .isTrue();
        assertThat(drops(filter, text + " 1. Millbrook Common 2. Ashford Green 3. Thornby Moor 4. Elmstead"))
                .isTrue();
    }

    @Test
    void shouldCountALongQuestionOfCommonWordsAlone() {
        String text = "Which of these two is the one that you do not read, and why is it that one?";
        assertThat(drops(filter(question(text, TOWNS)), text)).isTrue();
    }

    @Test
    void shouldCountAShortQuestionAfterItsPassageButNotThePassageAlone() {
        String passage = "The ferry was built in the year of the great flood.";
        DecontaminationFilter filter = filter(new Question("quiz", "", List.of("Why?"), passage, List.of()));
        assertThat(drops(filter, passage)).isFalse();
        assertThat(drops(filter, passage + "\nWhy?")).isTrue();
    }

    @Test
    void shouldNotCountAloneAWordingThatIsAskedWithManyOptions() {
        String stem = "Welche der folgenden Aussagen ist richtig?";
        DecontaminationFilter filter = filter(
                question(stem, TOWNS), question(stem, List.of("eins", "zwei")), question(stem, List.of("rot", "blau")));
        assertThat(drops(filter, stem)).isFalse();
        assertThat(drops(filter, stem + TOWNS)).isTrue();
        assertThat(drops(filter(question(FERRY, TOWNS), question(FERRY, TOWNS), question(FERRY, TOWNS)), FERRY))
                .isTrue();
    }

    @Test
    void shouldNotCountAloneAWordingThatMuchOfTheCorpusHas() {
        String footer = "Did our little village newsletter help you today?";
        DecontaminationFilter filter = filter(question(footer, TOWNS), question(FERRY, TOWNS));
        List<String> sample = new ArrayList<>(Collections.nCopies(60, "News. " + footer));
        sample.addAll(Collections.nCopies(25, FERRY));

        DecontaminationFilter informed = filter.withCommon(filter.commonIn(sample));

        assertThat(drops(informed, footer)).isFalse();
        assertThat(drops(informed, footer + TOWNS)).isTrue();
        assertThat(drops(informed, FERRY)).isTrue();
        assertThat(informed.notes()).singleElement().asString().contains("quiz.csv, line 1");
        assertThat(filter.commonIn(Collections.nCopies(10, FERRY))).isEmpty();
    }

    @Test
    void shouldNameEveryBenchmarkThatADocumentQuotes() {
        DecontaminationFilter filter = filter(
                question(FERRY, TOWNS),
                question("Why?", List.of()),
                new Question("riddles", "riddles.jsonl, line 9", List.of(FERRY), "", List.of()));

        Verdict verdict = filter.evaluate("The cleaned text", FERRY);

        assertThat(verdict.labels().values()).containsExactly("quiz", "riddles");
        assertThat(verdict.details()).containsEntry("question", "quiz.csv, line 1");
        assertThat(filter.hits(Map.of("quiz", 3L)))
                .containsExactly(new BenchmarkHits("quiz", 2, 1, 3), new BenchmarkHits("riddles", 1, 0, 0));
    }

    /** Two letters make phrases overlap and share their endings. */
    @Test
    void shouldFindWhatAPlainSearchFinds() {
        Random random = new Random(3);
        for (int round = 0; round < 50; round++) {
            String text = letters(random, 400);
            List<String> phrases = IntStream.range(0, 60)
                    .mapToObj(i -> {
                        int start = random.nextInt(340);
                        return letters(random, i % 3) + text.substring(start, start + 10 + random.nextInt(51));
                    })
                    .distinct()
                    .toList();

            assertThat(new PhraseIndex(phrases).find(text.toCharArray()))
                    .as("round %d", round)
                    .containsExactlyElementsOf(IntStream.range(0, phrases.size())
                            .filter(i -> text.contains(phrases.get(i)))
                            .boxed()
                            .toList());
        }
    }

    private static String letters(Random random, int count) {
        return new String(random.ints(count, 'a', 'c').toArray(), 0, count);
    }
}
